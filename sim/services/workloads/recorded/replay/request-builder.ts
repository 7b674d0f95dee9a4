/**
 * Builds a recorded request for a given state, taking its ids from the responses of the requests that built
 * that state.
 */
import type { Data } from "../../../../engine/contract/history.ts";
import type { PlanOperation } from "../../../../engine/contract/plan.ts";
import type { Effect } from "../../../stores/effect.ts";
import { fieldsOf } from "../../openapi/json.ts";
import {
  type Accepted,
  referenceTo,
  type RequestChoice,
  SETUP_VALUES,
  type TrialRequest,
} from "../../request-source.ts";
import { madeUp } from "../made-up.ts";
import type { Parts } from "../response-parts.ts";
import { linkText } from "../script/script.ts";
import { formattedLike, inputOf, locate, MADE_UP_PASSWORD, recordedNumbersOf } from "./inputs.ts";
import { optionalFields } from "./optional-fields.ts";
import { swappedAccount } from "./other-sender.ts";
import { inherited, lineageOf, linksTo, type Resource, shiftOf, sourcesOf } from "./sources.ts";
import { isToken, linksOf, type Template } from "./template.ts";
import type { Service } from "./user.ts";

/**
 * Selects a set of resources. The first replay created resource 0 of owner 1, and all other sets are copies
 * of it.
 */
type Holder = Pick<RequestChoice, "owner" | "resource">;

interface Created extends Resource, Holder {
  /** The id of the creating request in the plan. */
  readonly id: string;
}

/** What the replay had to change for the service to accept a request. */
export interface Adjustment {
  readonly variesKeys?: boolean;
  /**
   * The keys of the fields that matched an earlier response only by chance, and so keep their recorded value.
   */
  readonly unlinked?: readonly string[];
}

export const isOriginal = ({ owner, resource }: Holder): boolean => owner === 1 && resource === 0;

/** Returns the sign-in requests that trigger an email from which this request takes a URL or a code. */
export const mailSourcesOf = (template: Template, { templates }: Service): Template[] =>
  template.step.isSignIn
    ? linksOf(template).flatMap((slot) => {
        const source = templates.get(slot.content.step);
        return slot.content.path[0] === "mail" ? (source ?? []) : [];
      })
    : [];

export class RequestBuilder {
  logins: readonly Accepted[] = [];
  /** The replayed requests in order. Each one leads from one checkpoint (saved state) to the next. */
  replayed: readonly PlanOperation[] = [];
  adjustments = new Map<Template, Adjustment>();
  /** The database changes that each request made in the replay. */
  readonly effects = new Map<Template, readonly Effect[]>();
  readonly service: Service;
  private readonly created = new Map<string, Created>();

  constructor(service: Service) {
    this.service = service;
  }

  /** Records an accepted request, so that later requests can use values from its response. */
  note(template: Template, choice: RequestChoice, { id, output }: Accepted): void {
    const { owner, resource } = choice;
    const parts = fieldsOf(output) as Parts;
    const shift = isOriginal(choice) ? 0 : shiftOf(template, parts, this.createdIn(choice), this.service);
    const sources = this.sourcesFor(template, choice);
    this.created.set(id, { id, template, parts, shift, sources, owner, resource });
  }

  optionalFieldsOf(template: Template): string[] {
    return optionalFields(template, this.effects.get(template) ?? []);
  }

  createdIn({ before = [] }: RequestChoice): Created[] {
    return before.flatMap(({ id }) => this.created.get(id) ?? []);
  }

  /**
   * Chooses whose response to `source` a request takes its ids from. For a page that only supplies a token,
   * it is the sender's.
   */
  holderOf(source: Template, { user, owner, resource }: RequestChoice): Holder {
    return linksTo(source, this.service).length === 0 ? { owner: user, resource: 0 } : { owner, resource };
  }

  copyOf(source: Template, holder: Holder, choice: RequestChoice): Created | undefined {
    return this.createdIn(choice).find(
      ({ template, owner, resource }) =>
        template === source && owner === holder.owner && resource === holder.resource,
    );
  }

  /**
   * Whether to swap a request's two resources of one kind, as in a transfer. For such requests, `resource: 1`
   * asks for that.
   */
  isReversed(template: Template, { resource, values, shares }: RequestChoice): boolean {
    if (shares !== undefined) return false;
    const kinds = sourcesOf(template, this.service).flatMap(({ kind, isRead }) => (isRead ? [] : kind));
    return resource === 1 && values < SETUP_VALUES && new Set(kinds).size < kinds.length;
  }

  /**
   * Picks the original resource for each step that the request depends on. When the request is sent in
   * another request's state, that request's resources are preferred, so that the two conflict.
   */
  originalsFor(template: Template, choice: RequestChoice): Map<string, Created> {
    const existing = this.createdIn(choice).filter(isOriginal);
    const next = this.created.get(this.replayed[existing.length]?.id ?? "");
    const isMoved = choice.values < SETUP_VALUES && choice.style === 0 && next?.template !== template;
    const shared = isMoved && next !== undefined ? lineageOf(next).slice(1) : [];
    const chosen = new Map<string, Created>();
    const sources = sourcesOf(template, this.service);
    for (const source of sources.toReversed()) {
      const isFree = (each: Created): boolean =>
        each.template.kind === source.kind && ![...chosen.values()].includes(each);
      const isExact = (each: Created): boolean => each.template === source && isFree(each);
      const parent = isMoved ? inherited(source, chosen, this.service) : undefined;
      const account = choice.sender && swappedAccount(template, choice.sender, source.step.account);
      // A request that names the new sender must name the recorded sender instead. Shared resources stay.
      const isSwapped = sources.some(
        ({ label, step }) => label === source.label && step.account === choice.sender,
      );
      const isCounterpart = ({ template: { label, step } }: Created): boolean =>
        label === source.label && step.account === account;
      const found =
        existing.find((each) => (isSwapped || isFree(each)) && isCounterpart(each)) ??
        parent ??
        shared.find(isExact) ??
        shared.find(isFree) ??
        existing.find(isExact) ??
        existing.findLast(isFree);
      if (found !== undefined) chosen.set(source.step.name, found);
    }
    return chosen;
  }

  private sourcesFor(template: Template, choice: RequestChoice): Map<string, Created> {
    const originals = this.originalsFor(template, choice);
    const isReversed = this.isReversed(template, choice);
    const chosen = new Map<string, Created>();
    for (const [name, own] of originals) {
      const alike = [...originals.values()].filter((each) => each.template.kind === own.template.kind);
      const original = isReversed ? (alike.at(-1 - alike.indexOf(own)) as Created) : own;
      const holder = this.holderOf(original.template, isReversed ? { ...choice, resource: 0 } : choice);
      chosen.set(name, this.copyOf(original.template, holder, choice) ?? original);
    }
    for (const source of mailSourcesOf(template, this.service)) {
      const found = [...this.created.values()].find(
        (each) => each.template === source && each.owner === choice.user,
      );
      if (found !== undefined) chosen.set(source.step.name, found);
    }
    return chosen;
  }

  /**
   * Builds the request for the race search. Returns null if the state lacks a resource that the request
   * needs.
   */
  build(template: Template, choice: RequestChoice): TrialRequest | null {
    const { service, logins } = this;
    const { values, style, amount, amountField, offsetField } = choice;
    const { variesKeys = false, unlinked = [] } = this.adjustments.get(template) ?? {};
    const stepOf = (name: string) => service.templates.get(name)?.step;
    const sources = this.sourcesFor(template, choice);
    const isMissing = linksOf(template).some(
      (slot) =>
        stepOf(slot.content.step)?.isSignIn === false &&
        !sources.has(slot.content.step) &&
        !isToken(slot, undefined) &&
        !unlinked.includes(slot.key),
    );
    if (isMissing) return null;
    const existing = this.createdIn(choice).filter(isOriginal);
    const isAsRecorded =
      (values === 0 || values === SETUP_VALUES) && !existing.some((each) => each.template === template);
    const hasText = template.slots.some(({ content }) => content.kind === "made-up");
    const account = logins.find(({ id }) => choice.shares?.includes(id)) ?? logins[choice.owner - 1];
    const input: Record<string, Data> = {
      ...inputOf(isAsRecorded || variesKeys ? { ...template, variesKeys } : template, {
        seed: `${template.isRead ? 0 : existing.length} ${values}`,
        offset:
          choice.offset ?? (values >= SETUP_VALUES || (hasText && offsetField === undefined) ? 0 : values),
        offsetField,
        stepOf,
        linked(link) {
          const source = sources.get(link.step);
          if (source !== undefined)
            return referenceTo(source.id, locate(source.parts, link, source.shift)?.path ?? link.path);
          const login = stepOf(link.step)?.isSignIn === true ? account?.id : undefined;
          return login && referenceTo(login, ["given", linkText(link)]);
        },
      }),
    };
    if (amountField !== undefined)
      input[amountField] = formattedLike(recordedNumbersOf(template).get(amountField), amount);
    for (const key of unlinked) input[key] = null;
    if (choice.sender !== undefined) {
      input["$as"] = choice.sender;
      // Remove the values that came from the sign-in, since the client fills them in from the new sender's
      // own sign-in.
      for (const { key, content } of linksOf(template))
        if (stepOf(content.step)?.isSignIn === true) Reflect.deleteProperty(input, key);
    }
    if (unlinked.length > 0) input["$recorded"] = [...unlinked];
    // A sign-up needs a name that is not taken.
    for (const { key, content } of template.step.isSignIn && style > 0 ? template.slots : [])
      if (content.kind === "user" && content.field !== "password")
        input[key] = madeUp(content.field === "name" ? "word" : content.field, `new user ${values}`);
    // All generated passwords are equal, so a password change needs a different one to invalidate the old
    // password.
    for (const { key, content } of template.step.isSignOut === true && style === 0 ? template.slots : [])
      if (content.kind === "made-up" && content.form === "password") input[key] = `N${MADE_UP_PASSWORD}`;
    if (choice.half !== undefined)
      input["$omit"] = this.optionalFieldsOf(template).filter((_, at) => at % 2 !== choice.half);
    return { f: template.step.name, key: "k1", input, ...(choice.user === 2 && { user: 2 }) };
  }
}
