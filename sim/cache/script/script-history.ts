/**
 * Converts the calls of a script to a history for the register checkers. A read that they cannot judge stays in the history as a
 * plain `call`. Leaving out a read can hide a violation but never causes one, and each reason is reported.
 */
import { DEFAULT_TTL_MS } from "../../../src/base/options.ts";
import type { Operation } from "../../engine/contract/history.ts";
import { groupBy, type Mutable } from "../../engine/kernel/collections.ts";
import { type KeyAccess, outcomeOf } from "./key-accesses.ts";
import type { RecordedCall } from "./script-calls.ts";
import { createWriteIndex } from "./write-index.ts";
import type { NodeOptions } from "../configuration/deployed-options.ts";

interface Entry {
  readonly namespace: string | null;
  readonly operation: Mutable<Operation>;
  readonly isFinal: boolean;
  readonly access: KeyAccess;
}

/** Reads of a key that end at or after `fromUs` cannot be checked. */
interface Horizon {
  readonly fromUs: number;
  readonly reads: string;
}

const UNMODELLED: ReadonlySet<string> = new Set(["lock", "listKeys", "countKeys", "remainingMs"]);
const BULK_CHANGES: ReadonlySet<string> = new Set(["clear", "deleteTag", "importFrom"]);

/** @param unchecked receives a phrase for each kind of call that the checkers will not see */
export function scriptHistory(
  calls: readonly RecordedCall[],
  options: NodeOptions,
  clockSkewMs: number,
  unchecked: Set<string>,
): Operation[] {
  const { defaultTtlMs = DEFAULT_TTL_MS } = options;
  const entries = calls.flatMap((call) => entriesOf(call, defaultTtlMs));
  const bulk = calls.filter(({ operation: { f = "", result } }) => BULK_CHANGES.has(f) && result !== "fail");
  const weakening = (["limits", "nearCopies", "ttlJitter"] as const)
    .filter((name) => Boolean(options[name]))
    .map((name) => ({ fromUs: 0, reads: `all reads, because cache.${name} is set` }));
  for (const { operation } of calls)
    if (UNMODELLED.has(operation.f ?? "")) unchecked.add(`the results of ${operation.f}()`);
  for (const ofKey of groupBy(entries, ({ operation }) => operation.key).values()) {
    const horizons = [
      ...weakening,
      ...changeHorizons(ofKey, bulk),
      ...expiryHorizon(ofKey, defaultTtlMs, clockSkewMs),
    ];
    labelValues(ofKey, horizons, unchecked);
  }
  return entries.map(({ operation }) => operation);
}

function entriesOf(
  { namespace, isFinal, operation: call, accesses }: RecordedCall,
  defaultTtlMs: number,
): Entry[] {
  const all: [string, KeyAccess][] = accesses.size > 0 ? [...accesses] : [[call.key, { kind: "call" }]];
  return all.map(([key, access], index) => {
    const { kind, written, ttlMs = defaultTtlMs, effect, error } = access;
    const operation: Mutable<Operation> = {
      ...call,
      id: index === 0 ? call.id : `${call.id}.${index + 1}`,
      key: namespace === null ? key : `${namespace} › ${key}`,
      kind: access.unchecked === undefined ? kind : "call",
      ...(error !== undefined && outcomeOf(error)),
    };
    if ((written !== undefined || kind === "touch") && typeof ttlMs === "number")
      operation.ttlMs = ttlMs === Infinity && kind !== "touch" ? null : ttlMs;
    if (effect !== undefined) operation.effect = effect;
    else if (operation.kind === "getOrLoad") operation.effect = "wrote";
    // A load may begin and store its value after its caller has given up.
    if (kind === "getOrLoad" && operation.result === "fail")
      Object.assign(operation, { result: "indeterminate", returnUs: Infinity });
    return { namespace, isFinal, operation, access };
  });
}

/** Calls that may have changed the key in a way that the history does not show. */
function changeHorizons(entries: readonly Entry[], bulk: readonly RecordedCall[]): Horizon[] {
  const concerns = ({ namespace, operation: { f } }: RecordedCall): boolean =>
    f === "deleteTag"
      ? entries.some(({ access }) => access.hasTags === true)
      : f !== "clear" || namespace === entries[0]?.namespace;
  const after = ({ callUs }: Operation, what: string): Horizon => ({
    fromUs: callUs,
    reads: `reads of a key after ${what}`,
  });
  return [
    ...bulk.filter(concerns).map(({ operation }) => after(operation, `${operation.f}()`)),
    ...entries.flatMap(({ operation, access }) =>
      access.unchecked === undefined || operation.result === "fail" ? [] : after(operation, access.unchecked),
    ),
  ];
}

/** An update without a TTL inherits an expiry time. That is no earlier than the first expiry of any value of the key. */
function expiryHorizon(entries: readonly Entry[], defaultTtlMs: number, clockSkewMs: number): Horizon[] {
  const first = entries.find(({ access }) => access.ttlMs === "kept")?.operation;
  if (first === undefined) return [];
  const expiryUs = entries.reduce(
    (us, { operation: { callUs, ttlMs } }) => Math.min(us, callUs + (ttlMs ?? Infinity) * 1000),
    first.callUs + defaultTtlMs * 1000,
  );
  const fromUs = Math.max(first.callUs, expiryUs - 2 * clockSkewMs * 1000);
  return [{ fromUs, reads: "reads of a value that was updated without a TTL, once it may have expired" }];
}

function labelValues(entries: readonly Entry[], horizons: readonly Horizon[], unchecked: Set<string>): void {
  const index = createWriteIndex(entries.map(({ operation }) => operation));
  const textOfVersion = new Map<unknown, string | null | undefined>();
  for (const { operation, access } of entries) {
    const { read, written, versions } = access;
    if (written !== undefined) operation.value = index.add(operation, written);
    const version = written === undefined ? versions?.read : versions?.written;
    if (typeof version === "string") textOfVersion.set(version, written ?? read);
  }
  for (const { operation, access, isFinal } of entries) {
    const horizon = horizons.find(({ fromUs }) => operation.returnUs >= fromUs);
    // A successful touch shows that a value was there, so it is a read too.
    if (horizon !== undefined && operation.effect === "touched") operation.result = "indeterminate";
    const { read = textOfVersion.get(access.versions?.read) } = access;
    if (read === undefined || operation.result !== "ok") continue;
    const source = read === null ? null : index.sourceOf(operation, read);
    if (horizon !== undefined || source === undefined) {
      // A final read that several current writes can explain has shown that nothing was lost.
      if (horizon !== undefined || !isFinal)
        unchecked.add(
          horizon?.reads ?? "reads of a value that several overlapping or indeterminate writes stored",
        );
      if (operation.kind !== "set") operation.kind = "call";
    } else if (operation.kind === "get") operation.value = source;
    else if (operation.kind === "touch") Object.assign(operation, { effect: "found", found: null });
    else if (source !== null)
      Object.assign(operation, { kind: "compareAndSet", effect: "wrote", expected: source });
  }
}
