/** Derives the key commands of an operation, and the values that each command can read and write. */
import { type Operation, readsInsteadOfComparing } from "../../engine/contract/history.ts";
import type { RunRecord } from "../../engine/contract/invariant.ts";
import type { KeyCommand, Ttl } from "../../engine/contract/key-command.ts";

type Loader = Extract<KeyCommand, { type: "load" }>["loader"];

/** The times to assume for a loader that was not observed. They say that it ran as late as possible. */
const UNKNOWN_LOADER: Loader = { fromUs: Infinity, untilUs: Infinity };

/**
 * Returns a function that gives the key commands that an operation performed. Runs of test scripts record
 * these commands. For runs of plans they are derived afterwards, which keeps those runs fast.
 */
export function createCommandReader({
  plan,
  loads,
  keyEvents,
}: RunRecord): (operation: Operation) => readonly KeyCommand[] {
  const loaders = new Map(loads.map((load) => [load.operation, load]));
  const { ttlJitter = 0 } = plan.nodeOptions ?? {};
  // Finds when an operation's loader ran. That is unknown in runs against real processes, which record no
  // `keyEvents`.
  const loaderOf = ({ id, startedBy, effect }: Operation): Loader | undefined =>
    keyEvents === undefined
      ? UNKNOWN_LOADER
      : (loaders.get(startedBy ?? id) ?? (effect === "wrote" ? UNKNOWN_LOADER : undefined));
  return (operation) => operation.commands ?? plannedCommands(operation, loaderOf(operation), ttlJitter);
}

/**
 * Derives the key commands that a planned operation performs. Each written value is unique, so it also serves
 * as the version. TTLs get no upper bound here, because the `no-expired-hit` invariant checks expiry.
 */
function plannedCommands(
  operation: Operation,
  loader: Loader | undefined,
  ttlJitter: number,
): readonly KeyCommand[] {
  const { kind, value, ttlMs, result, effect, expected = null, found = null } = operation;
  const ttl = { minMs: ttlMs === null ? Infinity : ttlMs * (1 - ttlJitter), maxMs: Infinity };
  if (kind === "call") return [];
  if (kind === "get") return result === "ok" ? [{ type: "read", found: value }] : [];
  if (kind === "delete") return [{ type: "delete" }];
  if (kind === "compareAndSet" && !readsInsteadOfComparing(operation) && value !== null)
    return [{ type: kind, expected, value, ttl, ...(effect === "found" && { isSet: false, found }) }];
  if (effect === "found") return [{ type: "read", found }];
  if (kind === "touch") return [{ type: kind, ttlMs: ttlMs ?? Infinity }];
  if (kind === "compareAndSet" || value === null) return [];
  if (kind === "set") return [{ type: kind, value, ttl }];
  return loader === undefined ? [] : [{ type: "load", value, ttl, loader, isStored: effect === "wrote" }];
}

export interface PossibleWrite {
  /** The written value: null for a removal, or undefined for an increment whose sum is unknown. */
  readonly value: string | null | undefined;
  readonly ttl?: Ttl;
  readonly tags?: readonly string[];
}

/** Returns the writes that a command may make to its key. At most one of them takes effect. */
export function possibleWrites(command: KeyCommand): readonly PossibleWrite[] {
  switch (command.type) {
    case "set":
    case "load":
      return [command];
    case "compareAndSet":
      return command.isSet === false ? [] : [command];
    case "delete":
    case "deleteTag":
      return [{ value: null }];
    case "update":
      return command.attempts.flatMap(({ next, isDiscarded }) => (isDiscarded === true ? [] : (next ?? [])));
    case "increment":
      return [{ value: command.sum === undefined ? undefined : String(command.sum), ttl: command.ttl }];
    case "read":
    case "exists":
    case "list":
    case "touch":
    case "lock":
      return [];
  }
}

/**
 * Returns the value that a successful command observed: null for no value, or undefined if its result does
 * not reveal it.
 */
export function foundBy(command: KeyCommand): string | null | undefined {
  if (command.type === "read") return command.found;
  if (command.type === "touch") return command.isTouched === false ? null : undefined;
  if (command.type === "compareAndSet")
    return command.isSet !== false && command.expected === null ? null : command.found;
  if (command.type === "increment") {
    const { sum = NaN, by } = command;
    // The value before the increment is `sum - by`. Return undefined (unknown) if that is 0, since the key
    // may have been absent, or if fractions make it inexact.
    return sum !== by && Number.isInteger(sum) && Number.isInteger(by) ? String(sum - by) : undefined;
  }
  if (command.type !== "update") return undefined;
  const [first, ...others] = command.attempts.filter(({ isDiscarded }) => isDiscarded !== true);
  return others.every(({ found }) => found === first?.found) ? first?.found : undefined;
}
