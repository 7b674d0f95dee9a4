/** The client that sends a recorded session's requests during the search for races and partial failures. */
import type { Client, WorkloadCall } from "../../generated-workload.ts";
import { fieldsOf } from "../../openapi/json.ts";
import { LOG_IN } from "../../request-source.ts";
import { linkText } from "../script/script.ts";
import { sentBy } from "./other-sender.ts";
import { firstTrailingWrite, withShortSignIn } from "./setup-writes.ts";
import { inRecordedOrder, linksTo } from "./sources.ts";
import type { Input, Template } from "./template.ts";
import { isFailure, namesNewAccount, type Service, unexpectedIn, User, UserState } from "./user.ts";

/**
 * Fills in the fields listed in `$recorded` with their recorded values, which are private and so are not
 * saved in the run's plan.
 */
function withRecordedValues({ slots }: Template, input: Input): Input {
  const keys = new Set([input["$recorded"] ?? []].flat());
  const kept = slots.filter(({ key }) => keys.has(key));
  return { ...input, ...Object.fromEntries(kept.map(({ key, recorded = null }) => [key, recorded])) };
}

/**
 * Sends each planned request unchanged, as its user. Unlike other clients, this one never signs in again
 * automatically.
 */
export function createTrialClient(
  learned: Service,
  operations: ReadonlyMap<string, Template>,
  client: Client,
): (call: WorkloadCall) => Promise<unknown> {
  const users = new Map<number, User>();
  const { versions } = new UserState();
  // Older plans lack the `inOrder` flag, and expect the login to also send the writes that work only once.
  let service = learned;
  /**
   * For each operation id, a function that restores cookies, tokens and versions to their state before that
   * operation.
   */
  const restorers = new Map<unknown, () => void>();
  function saveSessions(): () => void {
    const saved = [...users.values()].map(({ state }) => [state, structuredClone(state.sessions)] as const);
    const savedVersions = structuredClone(versions);
    return () => {
      for (const [state, sessions] of saved) state.sessions = sessions;
      versions.clear();
      for (const [field, known] of savedVersions) versions.set(field, known);
    };
  }
  const hasSecondAccount = ({ slots }: Template): boolean =>
    slots.some(
      ({ content }) => content.kind === "env" && service.variable(`${content.variable}_2`) !== undefined,
    );

  return async ({ f, id, input, machine, signal, user: number = 1 }) => {
    const caller = { id, machine, signal: () => signal };
    const { restores, inOrder, isShort, until } = f === LOG_IN ? fieldsOf(input) : {};
    if (restores !== undefined) {
      restorers.get(restores)?.();
      restorers.delete(restores);
      return { status: 200, body: {} };
    }
    if (inOrder === true) service = inRecordedOrder(learned);
    if (typeof until === "string") service = withShortSignIn(service, until);
    // Plans saved by older versions do not name the request at which signing in ends, so infer it.
    if (isShort === true) service = withShortSignIn(service, firstTrailingWrite(service));
    if (f === LOG_IN || !users.has(number))
      users.set(number, new User(service, client, number, Object.assign(new UserState(), { versions })));
    const user = users.get(number) as User;
    if (f === LOG_IN) {
      const refused = await user.signIn(caller);
      // A page may reject a login with status 200, so throw rather than report that status as a success.
      if (refused !== undefined)
        throw new Error(`${isFailure(refused) ? "" : "login failed: "}${refused.refusal}`);
      const signIn = [...inRecordedOrder(learned).templates.values()].filter(({ step }) => step.isSignIn);
      const links = user.signInSteps.flatMap((template) => linksTo(template, service));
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
    const template = service.templates.get(operations.get(f)?.step.name ?? f);
    if (template === undefined) throw new Error(`the recording has no request "${f}"`);
    if (isSetup) restorers.set(id, saveSessions());
    // `$as` names another account to send as. Only setup requests update the session, since tests are rolled
    // back.
    const sender = fieldsOf(input)["$as"];
    const own = typeof sender === "string" ? sentBy(template, sender, service) : template;
    const sent = await user.send(own, withRecordedValues(template, fieldsOf(input) as Input), caller, {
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
