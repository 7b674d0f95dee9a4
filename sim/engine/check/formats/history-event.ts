import { canonicalText } from "../models/call.ts";
import { isKnownOperation } from "../models/index.ts";
import type { Mutable } from "../../kernel/collections.ts";
import { type EventFields, keyOf, otherValueName, ignoredFields } from "./event-fields.ts";
import { excerpt, HistoryProblem } from "./history-problem.ts";
import type { Data, UnreadValue } from "./recorded-history.ts";
import type { Piece } from "./split-lines.ts";
import { isTransaction, transactionOf } from "./transaction-parts.ts";

/** One event of a history that records calls and returns separately, as Jepsen does. */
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
  readonly index?: number;
  /** True for a failure that carries an `:error`, which may be unrelated to the state of the object. */
  readonly hasReason?: boolean;
  readonly unread?: UnreadValue;
  /** The names of ignored fields that might matter to the verdict. */
  readonly ignoredFields?: readonly string[];
}

/** Returned in place of an event that comes from the nemesis (the fault injector) and not from a client. */
export const NEMESIS_EVENT = "aside";

/** The placeholder for an event without a process; see `createUnnamedClients`. */
export const UNNAMED = "";

/**
 * Parses one piece of a history, and returns null if it is not an event. A parser may keep state between
 * pieces.
 */
export type EventParser = (piece: Piece) => HistoryEvent | typeof NEMESIS_EVENT | null;

/**
 * A call, and the three ways it can end. `info` means that it is unknown whether the operation took effect.
 */
export type EventType = "invoke" | "ok" | "fail" | "info";

const EVENT_TYPES: readonly string[] = ["invoke", "ok", "fail", "info"] satisfies readonly EventType[];

export function isEventType(text: unknown): text is EventType {
  return typeof text === "string" && EVENT_TYPES.includes(text);
}

/**
 * Converts a map from Jepsen, Knossos, Elle or Porcupine to an event. Reads `:process`, `:type`, `:f`,
 * `:value`, `:key`, `:time` (in nanoseconds), `:index`, `:error` and `:final?`, and our own `:ttl-ms` and
 * `:found false` (a read that found nothing). Other fields are ignored, and a nemesis event yields
 * `NEMESIS_EVENT`.
 *
 * @throws HistoryProblem if the map is not a valid event
 */
export function eventOf(fields: EventFields, line: number): HistoryEvent | typeof NEMESIS_EVENT {
  const process = processOf(fields.value("process"));
  const name = withoutColon(fields.value("f"));
  if (process !== null && isNemesis(process, name)) return NEMESIS_EVENT;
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
  // Elle histories may omit `:f`, because all their operations are transactions.
  const called = name ?? (transactionOf(value) === null ? null : "txn");
  if (typeof called !== "string") throw new HistoryProblem(line, "no :f field (the name of the operation)");
  // An `info` event without a process is taken to come from the nemesis, unless it names a known client
  // operation.
  if (process === null && type === "info" && !isKnownOperation(called) && !isTransaction(value))
    return NEMESIS_EVENT;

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
  const strange = ignoredFields(fields);
  if (strange.length > 0) event.ignoredFields = strange;
  return event;
}

/**
 * Reads the value of an `invoke` or `ok` event. An unparsable result is an error only if the model later
 * needs it, because a write may return an arbitrary driver object.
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

/** The placeholder for a result that cannot be parsed. */
const UNREAD = "…";

function processOf(value: Data): string | null {
  const process = withoutColon(value);
  return process === null || typeof process === "string" ? process : canonicalText(process);
}

/**
 * Jepsen's fault injector is the process `nemesis`. Similar tools have several, such as `nemesis-1`, but such
 * a process counts as a client when it performs a client operation.
 */
function isNemesis(process: string, called: Data): boolean {
  if (!/^:?nemesis(?![a-z])/i.test(process)) return false;
  return /^:?nemesis$/i.test(process) || typeof called !== "string" || !isKnownOperation(called);
}

/** Strips the colon from a Clojure keyword that another language wrote as a string. */
function withoutColon(value: Data): Data {
  return typeof value === "string" ? value.trim().replace(/^:/, "") : value;
}

export function keyText(key: Data): string {
  return typeof key === "string" ? key : JSON.stringify(key);
}
