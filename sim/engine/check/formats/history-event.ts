import { canonicalText } from "../models/call.ts";
import { isKnownOperation } from "../models/index.ts";
import type { Mutable } from "../../kernel/collections.ts";
import { type EventFields, keyOf, otherValueName, strangeNames } from "./event-fields.ts";
import { excerpt, HistoryProblem } from "./history-problem.ts";
import type { Data, UnreadValue } from "./recorded-history.ts";
import type { Piece } from "./split-lines.ts";
import { isTransaction, transactionOf } from "./transaction-parts.ts";

/** One line of a history that records calls and returns apart, as Jepsen does. */
export interface HistoryEvent {
  readonly process: string;
  readonly type: EventType;
  readonly f: string;
  readonly key: string | null;
  readonly value: Data;
  readonly timeUs?: number;
  readonly ttlMs?: number;
  readonly isAbsent?: boolean;
  readonly isFinal?: boolean;
  /** Its place in the history, where that is written down. */
  readonly index?: number;
  /** True for a failure that gives another reason than what was found. */
  readonly hasReason?: boolean;
  readonly unread?: UnreadValue;
  /** The names of fields that are passed over and might matter. */
  readonly strangeNames?: readonly string[];
}

/** What is no client's doing: the nemesis, which brings the faults about. */
export const ASIDE = "aside";

/** Stands for the process of an event that has none; see `createUnnamedClients`. */
export const UNNAMED = "";

/** Null for what is no event at all. A parser may remember what came before. */
export type EventParser = (piece: Piece) => HistoryEvent | typeof ASIDE | null;

/** A call, and the three ways to return from it. `info`: whether it happened is not known. */
export type EventType = "invoke" | "ok" | "fail" | "info";

const EVENT_TYPES: readonly string[] = ["invoke", "ok", "fail", "info"] satisfies readonly EventType[];

export function isEventType(text: unknown): text is EventType {
  return typeof text === "string" && EVENT_TYPES.includes(text);
}

/**
 * What a map says that Jepsen, Knossos, Elle or Porcupine wrote: `:process`, `:type`, `:f` and `:value`, with `:key`
 * where there are several, `:time` in nanoseconds, `:index`, `:error`, `:final?`, and two names of our own: `:ttl-ms`, and `:found
 * false` for a read that found nothing. Other names are passed over, and so is what a nemesis says.
 *
 * @throws HistoryProblem when it is no event
 */
export function eventOf(fields: EventFields, line: number): HistoryEvent | typeof ASIDE {
  const process = processOf(fields.value("process"));
  const name = withoutColon(fields.value("f"));
  if (process !== null && isNemesis(process, name)) return ASIDE;
  const given = withoutColon(fields.value("type"));
  const type = typeof given === "string" ? given.toLowerCase() : given;
  if (type === null) {
    const names = excerpt(fields.names.join(", "));
    throw new HistoryProblem(
      line,
      `no :type: expected an event with :process, :type, :f and :value, got ${names}`,
    );
  }
  if (!isEventType(type)) {
    const got = excerpt(JSON.stringify(type));
    throw new HistoryProblem(line, `:type must be :invoke, :ok, :fail or :info, got ${got}`);
  }
  const { value, unread } = valueOf(fields, type);
  // Elle needs no name for transactions, since there is nothing else.
  const called = name ?? (transactionOf(value) === null ? null : "txn");
  if (typeof called !== "string") throw new HistoryProblem(line, "no :f field (the name of the operation)");
  // An event without a process, whose function no client calls, comes from a nemesis.
  if (process === null && type === "info" && !isKnownOperation(called) && !isTransaction(value)) return ASIDE;

  const otherName = otherValueName(fields);
  if (otherName !== undefined) {
    const advice = "use the field value for both the argument and the result";
    throw new HistoryProblem(line, `the event has no :value, but ${excerpt(otherName)}: ${advice}`);
  }

  const key = keyOf(fields);
  const timeNs = fields.timeNs();
  const ttlMs = fields.value("ttl-ms");
  if (ttlMs !== null && (typeof ttlMs !== "number" || ttlMs < 0)) {
    const got = excerpt(JSON.stringify(ttlMs));
    throw new HistoryProblem(line, `:ttl-ms must be a number, not negative, got ${got}`);
  }
  const event: Mutable<HistoryEvent> = {
    process: process ?? UNNAMED,
    type,
    f: called,
    key: key === null ? null : keyText(key),
    value,
  };
  const index = fields.value("index");
  if (timeNs !== undefined) event.timeUs = timeNs / 1000;
  if (ttlMs !== null) event.ttlMs = ttlMs;
  if (typeof index === "number") event.index = index;
  if (unread !== undefined) event.unread = unread;
  if (type !== "invoke" && fields.value("found") === false) event.isAbsent = true;
  if (fields.has("final?") && fields.value("final?") !== false) event.isFinal = true;
  if (type === "fail" && fields.has("error")) event.hasReason = true;
  const strange = strangeNames(fields);
  if (strange.length > 0) event.strangeNames = strange;
  return event;
}

/**
 * Only calls and answers have a value that says something. What an answer says matters if a model asks for it: a write
 * may have returned whatever the driver gave.
 */
function valueOf(
  fields: EventFields,
  type: EventType,
): { readonly value: Data; readonly unread?: UnreadValue } {
  if (type === "invoke") return { value: fields.value("value") };
  if (type !== "ok") return { value: null };
  try {
    return { value: fields.value("value") };
  } catch (error) {
    if (!(error instanceof HistoryProblem)) throw error;
    const { line, column, message } = error;
    return { value: UNREAD, unread: { line, column, message } };
  }
}

/** Stands for an answer that cannot be read. */
const UNREAD = "…";

function processOf(value: Data): string | null {
  const process = withoutColon(value);
  return process === null || typeof process === "string" ? process : canonicalText(process);
}

/**
 * Jepsen has one, by this name; tests that were made after it have several, such as nemesis-1. A process that is called so and
 * does what clients do is one of them.
 */
function isNemesis(process: string, called: Data): boolean {
  if (!/^:?nemesis(?![a-z])/i.test(process)) return false;
  return /^:?nemesis$/i.test(process) || typeof called !== "string" || !isKnownOperation(called);
}

/** Keywords as they are when a program of another language writes them. */
function withoutColon(value: Data): Data {
  return typeof value === "string" ? value.trim().replace(/^:/, "") : value;
}

/** A key as a text; texts stay as they are. */
export function keyText(key: Data): string {
  return typeof key === "string" ? key : JSON.stringify(key);
}
