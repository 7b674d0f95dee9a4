/**
 * What the clients saw: every operation with its start, its end and its result, in virtual time. The
 * consistency checkers know nothing else of a run.
 */
import type { KeyCommand } from "./key-command.ts";

/** What an operation does to its key, if that is a register. `call` is any other operation. */
export type OperationKind = "get" | "set" | "delete" | "compareAndSet" | "touch" | "getOrLoad" | "call";

/** A JSON value. Keywords and symbols of EDN become strings. */
export type Data = null | boolean | number | string | readonly Data[] | { readonly [name: string]: Data };

/** The kinds that a policy may refuse, because not every policy supports them. */
export const REFUSABLE_KINDS: ReadonlySet<OperationKind> = new Set([
  "compareAndSet",
  "touch",
  "getOrLoad",
  "call",
]);

/** The error of an operation that the policy does not support. It certainly did not happen. */
export const REFUSED = "not-supported";

/** The name prefix of the extra clients that probe whether a quorum makes progress. Plans cannot use it. */
export const PROGRESS_CLIENT = "progress:";

/** Whether a client of the plan called an operation. */
export function isPlanned({ client }: { readonly client: string }): boolean {
  return !client.startsWith(PROGRESS_CLIENT);
}

/**
 * What an operation that ended `ok` has done. Only kinds with more than one possible effect have one:
 *
 * - `wrote`: its value was stored. compareAndSet: in place of the expected value, in one atomic step.
 *   getOrLoad: its own loader returned the value, and the system stored it.
 * - `found`: it read a value or a miss. compareAndSet: another value than the expected one, or it only
 *   read. getOrLoad: also if another client's loader returned the value. touch: always a miss.
 * - `touched`: the existing value may live longer.
 * - `loaded`: a loader returned the value, and the system did not confirm that it stored it.
 */
export type OperationEffect = "wrote" | "found" | "touched" | "loaded";

/**
 * - `ok`: the operation happened between its call and its return.
 * - `fail`: it certainly did not happen and never will.
 * - `indeterminate`: it may happen at any time after its call, or never.
 */
export type ResultKind = "ok" | "fail" | "indeterminate";

export interface Operation extends RegisterView {
  /** A stable name, `client#n`, with n counted from 1 for each client. */
  readonly id: string;
  readonly client: string;
  /** The machine that the client called, or "none" if no machine was up. */
  readonly machine: string;
  /** The operation, its key and its input. Every run records them. */
  readonly f?: string;
  readonly key: string;
  readonly input?: Data;
  /** What the operation returned. Null unless it ended `ok`, or has a result for each of its parts. */
  readonly output?: Data;
  readonly callUs: number;
  /**
   * When the machine began to work on the request, if it was busy at the time of the call. For a load whose
   * client had given up by then: when it called the loader. The value's time to live begins there.
   */
  readonly takenUs?: number;
  /** When the client got its result or gave up. `Infinity` if the operation was open at the end of the run. */
  readonly returnUs: number;
  /** When the system must have answered: the call plus the plan's deadline. */
  readonly deadlineUs: number;
  /** In a measurement, set if the client's own machine was down. The times above are then those at `machine`. */
  readonly remote?: {
    /** The client's own machine, which gives its location. */
    readonly home: string;
    readonly dueUs: number;
    /** When the response reached the client, or the client gave up. */
    readonly receivedUs: number;
  };
  /** In a measurement, set if a getOrLoad had to wait for a loader, even for that of another client. */
  readonly isLoaded?: true;
  /** For background work that no client waits for: the id of the call that started it. */
  readonly startedBy?: string;
  /** In a script: all that the call has done to this key. The fields of `RegisterView` show only a part of that. */
  readonly commands?: readonly KeyCommand[];
  /** In a script: how outdated the result may be, because a near copy may have answered. */
  readonly outdatedUs?: number;
  readonly result: ResultKind;
  /**
   * Why the operation did not end `ok`: a short stable code such as "unavailable", "deadline", "crashed",
   * "refused".
   */
  readonly error: string | null;
}

/** An operation seen as a read or write of a register, for the register checkers. */
export interface RegisterView {
  readonly kind: OperationKind;
  /**
   * For set, compareAndSet and getOrLoad: the value that it writes or would write, unique in the run. For
   * get: the value that it read, or null for a miss or no answer. Otherwise null.
   */
  readonly value: string | null;
  /** How long a written value may be returned, counted from the write. Null if it never expires. */
  readonly ttlMs: number | null;
  /**
   * For compareAndSet: the value that it was to replace. Null if the client knew none; the operation then
   * only reads, unless `expectsAbsent` is set.
   */
  readonly expected?: string | null;
  /** For compareAndSet: it was to write only if the key had no value. */
  readonly expectsAbsent?: boolean;
  /** What the operation did, if it ended `ok` and its kind allows several effects. */
  readonly effect?: OperationEffect;
  /** The value that it found, if that is its effect. Null for a miss. */
  readonly found?: string | null;
}

/** Whether this is a compareAndSet whose client had nothing to compare with, and read the key instead. */
export function readsInsteadOfComparing({ kind, expected = null, expectsAbsent }: RegisterView): boolean {
  return kind === "compareAndSet" && expected === null && expectsAbsent !== true;
}

/** By operation id: how many responses came earlier in the microsecond of its call, and in that of its response. Zeros are left out. */
export interface TieRanks {
  readonly calls: ReadonlyMap<string, number>;
  readonly returns: ReadonlyMap<string, number>;
}

/** Operations in the order of their calls; simultaneous ones are ordered by client, then by number. */
export type History = readonly Operation[];
