/**
 * A template is a recorded request, prepared for sending. Each value that varies between requests is called a
 * slot.
 */
import type { Data } from "../../../../engine/contract/history.ts";
import { CSRF } from "../../login-visit.ts";
import { fieldsOf, type Id, isId } from "../../openapi/json.ts";
import { type BodyField, withFieldSet } from "../../request-source.ts";
import { type HttpRequest, isRead, labelOf, mapValues, type Place } from "../http-request.ts";
import { ID_NAME, isCredentialName, KEY_NAME, VERSION } from "../script/offers.ts";
import {
  type Link,
  PLACEHOLDER,
  type Placeholder,
  placeholderOf,
  RECORDED_ID,
  type RecordedStep,
} from "../script/script.ts";
import { isOnSocket, KEEP_OPEN } from "../../sockets/methods.ts";
import { without } from "../../../../engine/kernel/collections.ts";

export type Content =
  | Placeholder
  /** A value from the recording. It is private, so it never appears in an operation's input. */
  | { readonly kind: "recorded"; readonly value: Id; readonly as?: Link["as"] }
  | { readonly kind: "literal"; readonly value: Id; readonly as?: Link["as"]; readonly isGuess?: boolean };

export interface Slot {
  /** The key of this value in an operation's input. */
  readonly key: string;
  readonly place: Place;
  readonly content: Content;
  readonly recorded?: Id | undefined;
  /** The previous content, if the recorded value replaced it. */
  readonly replaced?: Content;
}

export interface Template {
  readonly step: RecordedStep;
  readonly label: string;
  /** The account and label. Steps of the same kind create interchangeable resources. */
  readonly kind: string;
  readonly isRead: boolean;
  readonly slots: readonly Slot[];
  /** If true, constant names and codes get a random suffix, because the service rejects duplicates. */
  readonly variesKeys?: boolean;
  /**
   * Writes that must come first even though no value is taken from them, such as filling a cart before
   * checkout.
   */
  readonly needs?: readonly string[];
  /** True if the request works only once per account. Random runs then send it while signing in. */
  readonly isSetup?: boolean;
  /**
   * Set for an ordinary write that was recorded during signing in. Says whether the service accepts it more
   * than once.
   */
  readonly setupWrite?: "once" | "repeatable";
  /**
   * True for a sign-in request that is tested for races on its own, but that each user must still send to get
   * a session.
   */
  readonly leadsToSession?: boolean;
  /** True if the request never succeeded in the fault-free replay. */
  readonly isRefused?: boolean;
}

/**
 * A request's variable values by key. `$omit` lists body fields to drop, `$set` replaces some, and `$as`
 * names the sender.
 */
export type Input = Readonly<Record<string, Data>>;

export const isNumeric = (value: Id): boolean => typeof value === "number" || /^-?\d+(?:\.\d+)?$/.test(value);

/** Whether a field is named like an id or a version. Numbers in such fields are varied only one at a time. */
export const isNamedLikeId = (name: string): boolean => ID_NAME.test(name) || VERSION.test(name);

/** Whether a constant in a write is a number or a unique key, and so may be varied between requests. */
export function mayVary(value: Id, { name, part, isKey }: Place): boolean {
  if ((part !== "body" && part !== "query") || isKey === true) return false;
  if (isNumeric(value)) return true;
  return (
    part === "body" &&
    value !== "" &&
    (KEY_NAME.test(name) || name === "id") &&
    !/^(?:operationName|sha256Hash|__typename)$/.test(name)
  );
}

export const sampleValue = ({ value, as }: Extract<Placeholder, { kind: "sample" }>): Id =>
  converted(value, as) as Id;

/** Whether the template has a constant that `variesKeys` would add a suffix to. */
export const hasKeys = ({ slots, isRead: reads }: Template): boolean =>
  slots.some(({ content, place }) =>
    content.kind === "sample"
      ? !reads && !isNumeric(content.value) && mayVary(content.value, place)
      : content.kind === "literal" && !isNumeric(content.value) && content.isGuess !== true,
  );

function visit(step: RecordedStep, fill: (content: Content, place: Place) => unknown): HttpRequest {
  const isWrite = !isRead(step);
  return mapValues(step, (value, place) => {
    const { part, isKey } = place;
    if (typeof value === "number" || !value.includes("{{")) {
      const isHandshake = isOnSocket(step.method) && /^(?:auth|subscribe)$/.test(place.path[0] ?? "");
      return isWrite && !isHandshake && mayVary(value, place)
        ? fill({ kind: "literal", value }, place)
        : value;
    }
    const whole =
      part !== "path" && /^\{\{[^{}]+\}\}$/.test(value) ? placeholderOf(value.slice(2, -2)) : undefined;
    if (whole !== undefined) return fill(whole, isKey === true ? { ...place, name: "id" } : place);
    return value.replaceAll(PLACEHOLDER, (all, text: string, at: number) => {
      const content = placeholderOf(text);
      if (content === undefined) return all;
      // If the placeholder is inside a GraphQL document or a JSON string, use the field name before it.
      const inner = /(\w+)"?\s*:\s*\[?\s*"?$/.exec(value.slice(Math.max(0, at - 80), at))?.[1];
      const filled = String(
        fill(content, inner === undefined || part === "path" ? place : { part, path: [inner], name: inner }),
      );
      if (part === "path") return encodeURIComponent(filled);
      return inner === undefined ? filled : JSON.stringify(filled).slice(1, -1);
    });
  });
}

export function templateOf(step: RecordedStep): Template {
  const slots: Slot[] = [];
  const counts = new Map<string, number>();
  visit(step, (content, place) => {
    const field = place.part === "path" ? "id" : place.name || "value";
    // Key constant ids separately, so that the other fields keep the numbering that plans saved by older
    // versions rely on.
    const isApart = content.kind === "literal" && isNumeric(content.value) && isNamedLikeId(field);
    const name = isApart ? `constant ${field}` : field;
    counts.set(name, (counts.get(name) ?? 0) + 1);
    slots.push({ key: counts.get(name) === 1 ? name : `${name} ${counts.get(name)}`, place, content });
    return "";
  });
  const label = labelOf(step);
  return {
    step,
    label,
    kind: `${step.account} ${label}`,
    isRead: isRead(step),
    slots: withRecorded(slots, step)
      .map(withRecordedId)
      .map((slot) =>
        isSubscribing(slot, step) || step.pinned?.includes(slot.key) === true ? asRecorded(slot) : slot,
      ),
  };
}

/**
 * Subscriptions need their recorded values: a generated channel name is accepted, but never receives
 * anything.
 */
const isSubscribing = ({ place }: Slot, { method, headers }: RecordedStep): boolean =>
  isOnSocket(method) && (KEEP_OPEN in headers || place.path[0] === "subscribe");

function asRecorded(slot: Slot): Slot {
  const { content, recorded } = slot;
  if (recorded === undefined || (content.kind !== "made-up" && content.kind !== "sample")) return slot;
  return { ...slot, content: { kind: "recorded", value: recorded, as: content.as }, replaced: content };
}

/** The placeholder name for the token that the replay adds when the recording omitted `Authorization`. */
export const ADDED_TOKEN = "token";

/**
 * Attaches the recorded value to each placeholder, unless an edit has changed the request's number of
 * placeholders.
 */
function withRecorded(slots: readonly Slot[], { recorded = [] }: RecordedStep): readonly Slot[] {
  const placeholders = slots.filter(
    ({ content }) =>
      content.kind !== "literal" && !(content.kind === "find" && content.number === ADDED_TOKEN),
  );
  if (placeholders.length !== recorded.length) return slots;
  const values = new Map(placeholders.map((slot, at) => [slot, recorded[at] ?? undefined]));
  return slots.map((slot) => ({ ...slot, recorded: values.get(slot) }));
}

/** Gives a `{{find}}` placeholder the recorded id as its fallback, or else 1, the first id in seed data. */
function withRecordedId(slot: Slot): Slot {
  const { content, recorded = 1 } = slot;
  const isOpen = content.kind === "find" && content.fallback === RECORDED_ID;
  return isOpen ? { ...slot, content: { ...content, fallback: String(recorded) } } : slot;
}

/** Builds the request from a template. `valueOf` returns each variable value, or `""` to omit a header. */
export function filled(
  { step, slots }: Template,
  input: Input,
  valueOf: (slot: Slot) => unknown,
): HttpRequest {
  let at = 0;
  const request = visit(step, () => {
    const slot = slots[at++] as Slot;
    return converted(valueOf(slot), slot.content.as);
  });
  const replaced = [input["$set"] ?? []].flat() as BodyField[];
  if (replaced.length > 0) return { ...request, body: replaced.reduce(withFieldSet, request.body as Data) };
  const omitted = [input["$omit"] ?? []].flat();
  if (omitted.length === 0) return request;
  return { ...request, body: without(fieldsOf(request.body), ...(omitted as string[])) };
}

function converted(value: unknown, as: Link["as"]): unknown {
  if (!isId(value) || as === undefined) return value;
  if (as === "number") return /^-?\d{1,15}(?:\.\d+)?$/.test(String(value)) ? Number(value) : value;
  return as === "text" ? String(value) : encodeURIComponent(value);
}

export const mapSlots = (template: Template, change: (slot: Slot, at: number) => Slot): Template => ({
  ...template,
  slots: template.slots.map(change),
});

export const linksOf = ({ slots }: Template): (Slot & { readonly content: Link })[] =>
  slots.filter((slot): slot is Slot & { readonly content: Link } => slot.content.kind === "link");

/** Whether any of the templates takes a value from the response to this request. */
export const isSource = ({ name }: RecordedStep, templates: ReadonlyMap<string, Template>): boolean =>
  [...templates.values()].some((each) => linksOf(each).some(({ content }) => content.step === name));

/** Whether the request takes a value, such as a URL token or a code, from an email. */
export const usesMail = (template: Template): boolean =>
  linksOf(template).some(({ content }) => content.path[0] === "mail");

/**
 * Whether the field holds a session or CSRF token. For these, the newest value is sent, as a browser would.
 */
export const isToken = (
  { place: { part, name }, content }: Slot,
  source: RecordedStep | undefined,
): boolean =>
  part !== "path" &&
  !(content.kind === "link" && content.path[0] === "mail") &&
  (CSRF.test(name) || (isCredentialName(name) && (part === "headers" || source?.isSignIn === true)));
