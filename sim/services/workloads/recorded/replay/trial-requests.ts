/** The requests of trials from a script: two users, two resources of each kind, and values that repeat. */
import type { Data } from "../../../../engine/contract/history.ts";
import type { Client, WorkloadCall } from "../../generated-workload.ts";
import { fieldsOf, isObject } from "../../openapi/json.ts";
import {
  type Accepted,
  LOG_IN,
  logInUsers,
  referenceTo,
  type RequestChoice,
  type RequestSource,
  SETUP_VALUES,
  type TrialRequest,
  USUAL_CHOICE,
} from "../../request-source.ts";
import { madeUp } from "../made-up.ts";
import type { Parts } from "../response-parts.ts";
import { ID_NAME, VERSION } from "../script/offers.ts";
import { isMeantToFail, linkText, VISITOR } from "../script/script.ts";
import { inputOf, locate } from "./inputs.ts";
import { inherited, linksTo, needsOf, type Resource, shiftOf, sourcesOf } from "./sources.ts";
import { type Input, isToken, linksOf, type Template } from "./template.ts";
import { isFailure, namesNewAccount, newUserState, type Service, unexpectedIn, User } from "./user.ts";
import { isListener } from "../../sockets/methods.ts";

interface Prepared extends Resource {
  /** Of its request in the setup. */
  readonly id: string;
  readonly owner: number;
  /** It was made for another resource of the setup, which may have used it up. */
  readonly isSpare: boolean;
}

/** Small amounts reach limits soon. The second style has the recorded ones. */
const STYLE_COUNT = 2;

/** The steps of the sign-in from whose mails a later one takes a link or a code. */
const handoversOf = (template: Template, { templates }: Service): Template[] =>
  template.step.isSignIn
    ? linksOf(template).flatMap((slot) => {
        const source = templates.get(slot.content.step);
        return slot.content.path[0] === "mail" ? (source ?? []) : [];
      })
    : [];

/** What ordinary runs do not choose: the sign-in, the logout, and requests that are meant to be refused. */
function othersOf(service: Service, operations: ReadonlyMap<string, Template>): Template[] {
  const labels = new Set([...operations.values()].map(({ label }) => label));
  return [...service.templates.values()].filter((template) => {
    const { step, label, isRead, isSetup } = template;
    if (!step.isSignIn) return step.isSignOut === true || isMeantToFail(step);
    if (isSetup === true || labels.has(label) || (isRead && handoversOf(template, service).length === 0))
      return false;
    labels.add(label);
    return true;
  });
}

/** @param ordinary the template of each operation */
export function createRecordedRequests(
  service: Service,
  ordinary: ReadonlyMap<string, Template>,
  hasLogin: boolean,
): RequestSource {
  const others = othersOf(service, ordinary);
  const operations = new Map([...ordinary, ...others.map((each) => [each.step.name, each] as const)]);
  const prepared: Prepared[] = [];
  let logins: readonly Accepted[] = [];
  const all = [...service.templates.values()];
  const stepOf = (name: string) => service.templates.get(name)?.step;
  const givesOnlyTokens = (source: Template): boolean => linksTo(source, service).length === 0;

  function chooseSources(
    template: Template,
    { user, owner, resource }: RequestChoice,
  ): Map<string, Prepared> {
    const chosen = new Map<string, Prepared>();
    for (const source of sourcesOf(template, service).toReversed()) {
      const ofKind = prepared.filter((each) => each.template.kind === source.kind && !each.isSpare);
      const own = ofKind.filter((each) => each.owner === (givesOnlyTokens(source) ? user : owner));
      const list = [...own, ...ofKind.filter((each) => !own.includes(each))];
      // The second resource of a kind in one request is not the first.
      const count = sourcesOf(template, service)
        .filter(({ kind }) => kind === source.kind)
        .indexOf(source);
      const found =
        inherited(source, chosen, service) ??
        list[(resource + count) % Math.min(Math.max(2, count + 1), list.length)];
      if (found !== undefined) chosen.set(source.step.name, found);
    }
    for (const source of handoversOf(template, service)) {
      const found = prepared.find((each) => each.template === source && each.owner === user);
      if (found !== undefined) chosen.set(source.step.name, found);
    }
    return chosen;
  }

  function requestOf(
    f: string,
    template: Template,
    choice: RequestChoice,
    sources: ReadonlyMap<string, Prepared>,
  ): TrialRequest {
    const isSetup = choice.values >= SETUP_VALUES;
    const hasText = template.slots.some(({ content }) => content.kind === "made-up");
    const input: Record<string, Data> = {
      ...inputOf(template, {
        seed: choice.values,
        amount: isSetup || choice.style > 0 ? undefined : choice.amount,
        offset: isSetup || hasText || choice.style > 0 ? 0 : choice.values,
        stepOf,
        linked(link) {
          const source = sources.get(link.step);
          if (source !== undefined)
            return referenceTo(source.id, locate(source.parts, link, source.shift)?.path ?? link.path);
          const login = stepOf(link.step)?.isSignIn === true ? logins[choice.owner - 1]?.id : undefined;
          return login && referenceTo(login, ["given", linkText(link)]);
        },
      }),
    };
    // A sign-up needs a name that is not taken.
    for (const { key, content } of template.step.isSignIn && choice.style > 0 ? template.slots : [])
      if (content.kind === "user" && content.field !== "password")
        input[key] = madeUp(content.field === "name" ? "word" : content.field, `new user ${choice.values}`);
    // The setup of a finding has only what its requests refer to.
    const pages = linksOf(template).flatMap((slot) =>
      isToken(slot, undefined) ? (sources.get(slot.content.step) ?? []) : [],
    );
    if (pages.length > 0) input["$after"] = pages.map(({ id }) => referenceTo(id, ["status"]));
    if (choice.half !== undefined)
      input["$omit"] = optionalFields(template).filter((_, at) => at % 2 !== choice.half);
    return { f, key: "k1", input, ...(choice.user === 2 && { user: 2 }) };
  }

  async function prepare(keep: (request: TrialRequest) => Promise<Accepted | null>): Promise<number> {
    let count = 0;
    async function create(
      template: Template,
      choice: RequestChoice,
      known: Map<string, Prepared>,
      isSpare: boolean,
    ): Promise<Prepared | undefined> {
      const needs = needsOf(template, service);
      const shared = chooseSources(template, choice);
      for (const source of [...sourcesOf(template, service), ...needs]) {
        const { name } = source.step;
        if (known.has(name)) continue;
        const isUsedUp = (template.isOnce === true && !givesOnlyTokens(source)) || needs.includes(source);
        const found = (isUsedUp ? await create(source, choice, known, true) : undefined) ?? shared.get(name);
        if (found !== undefined) known.set(name, found);
      }
      const sources = new Map(
        [...known].filter(([name]) => linksOf(template).some(({ content }) => content.step === name)),
      );
      const accepted = await keep(
        requestOf(template.step.name, template, { ...choice, values: SETUP_VALUES + count++ }, sources),
      );
      if (accepted === null) return undefined;
      const parts = fieldsOf(accepted.output) as Parts;
      const made = {
        template,
        parts,
        sources,
        shift: shiftOf(template, parts, prepared, service),
        id: accepted.id,
        owner: choice.user,
        isSpare,
      };
      prepared.push(made);
      return made;
    }

    if (hasLogin || all.some(({ step }) => step.isSignIn)) logins = await logInUsers(keep);
    const userCount = Math.max(1, logins.length);
    const needed = new Set(operations.values());
    for (const template of needed) for (const source of sourcesOf(template, service)) needed.add(source);
    const names = new Set(
      [...needed].flatMap((template) => sourcesOf(template, service).map(({ step }) => step.name)),
    );
    // One step stands for its kind. A list that follows a creation has what others look for.
    const linked = all.filter(({ step }) => names.has(step.name));
    const firstOf = ({ kind }: Template): Template | undefined =>
      linked.find((each) => each.kind === kind && each.isRead && each.needs !== undefined) ??
      linked.find((each) => each.kind === kind);
    for (const template of linked.filter((each) => each === firstOf(each))) {
      const made = (change: Partial<RequestChoice>) =>
        create(template, { ...USUAL_CHOICE, ...change }, new Map(), false);
      if ((await made({})) === undefined) continue;
      // If a user may have only one, the second user keeps room for it.
      const hasSecond = givesOnlyTokens(template) || (await made({ resource: 1 })) !== undefined;
      if (hasSecond && userCount === 2 && template.step.account !== VISITOR)
        await made({ user: 2, owner: 2 });
    }
    // The sign-in has used up what these gave.
    for (const source of new Set(others.flatMap((each) => handoversOf(each, service))))
      for (const style of [0, 1])
        if (await create(source, { ...USUAL_CHOICE, style }, new Map(), true)) break;
    return userCount;
  }

  return {
    listeners: [...ordinary].flatMap(([f, { label }]) => (isListener(label) ? f : [])),
    operations: [
      ...[...ordinary]
        .filter(([, { label }]) => !isListener(label))
        .sort(([, a], [, b]) => Number(b.isRead) - Number(a.isRead))
        .map(([f]) => f),
      ...others.map(({ step }) => step.name),
    ],
    onlyForRaces: new Map(
      others.map(({ step }) => [step.name, isMeantToFail(step) ? (step.status as number) : null]),
    ),
    styleCount: STYLE_COUNT,
    withField: (input, field) => ({ ...fieldsOf(input), $set: field }),
    prepare,
    request(f, choice) {
      const template = operations.get(f) as Template;
      const canHalve = /^(?:PATCH|PUT)$/.test(template.step.method) && optionalFields(template).length > 1;
      if (choice.resource === 2 || (choice.half !== undefined && !canHalve)) return null;
      if (template.step.account === VISITOR && (choice.user === 2 || choice.owner === 2)) return null;
      return requestOf(f, template, choice, chooseSources(template, choice));
    },
  };
}

/** The fields of a body, without its ids and versions. */
const optionalFields = ({ step: { body }, slots }: Template): string[] =>
  Object.keys(isObject(body) ? body : {}).filter(
    (name) =>
      !ID_NAME.test(name) &&
      !VERSION.test(name) &&
      !slots.some((slot) => slot.place.name === name && isToken(slot, undefined)),
  );

/** Sends the requests of trials as they are, each as its user. Unlike other clients it never signs in again by itself. */
export function createTrialClient(
  service: Service,
  operations: ReadonlyMap<string, Template>,
  client: Client,
): (call: WorkloadCall) => Promise<unknown> {
  const users = new Map<number, User>();
  const { versions } = newUserState();
  const signIn = [...service.templates.values()].filter(({ step }) => step.isSignIn);
  const hasSecondAccount = ({ slots }: Template): boolean =>
    slots.some(
      ({ content }) => content.kind === "env" && service.variable(`${content.variable}_2`) !== undefined,
    );

  return async ({ f, id, input, machine, signal, user: number = 1 }) => {
    const caller = { id, machine, signal: () => signal };
    if (f === LOG_IN || !users.has(number))
      users.set(number, new User(service, client, number, { ...newUserState(), versions }));
    const user = users.get(number) as User;
    if (f === LOG_IN) {
      const refused = await user.signIn(caller);
      // A page may refuse with 200, which must not pass for the status of the operation.
      if (refused !== undefined)
        throw new Error(`${isFailure(refused) ? "" : "login failed: "}${refused.refusal}`);
      const links = signIn.flatMap((template) => linksTo(template, service));
      return {
        status: 200,
        body: {},
        account: signIn.some(namesNewAccount) ? [user.identity("email"), user.identity("name")] : [],
        knowsUsers:
          user.hasOwnLogin || signIn.some((each) => namesNewAccount(each) || hasSecondAccount(each)),
        given: Object.fromEntries(links.map((link) => [linkText(link), user.linked(link)])),
      };
    }
    const isSetup = id.startsWith("setup#");
    const template = operations.get(f) ?? service.templates.get(f);
    if (template === undefined) throw new Error(`the recording has no request "${f}"`);
    // The stored state is put back after a trial, so the session must not move on either.
    const sent = await user.send(template, fieldsOf(input) as Input, caller, {
      keepsSession: isSetup && !template.step.isSignIn,
      awaitsMail: isSetup,
    });
    if (isFailure(sent)) throw new Error(sent.refusal);
    const { status, parts } = sent.reply;
    const linked = Object.fromEntries(
      linksTo(template, service).map(({ path: [part] }) => [part, parts[part]]),
    );
    return {
      ...linked,
      ...unexpectedIn(sent),
      status,
      body: sent.refusal !== undefined && status < 400 ? { error: sent.refusal } : parts.body,
    };
  };
}
