import { compareByTime } from "../../engine/check/certificate.ts";
import { counted, placed, quoted } from "../../engine/check/wording.ts";
import type { Operation } from "../../engine/contract/history.ts";
import type { RoundTrips, RunRecord } from "../../engine/contract/invariant.ts";
import { time } from "../../engine/text/time-text.ts";
import { defineInvariant, type Counterexample, firstFew } from "../../engine/check/counterexample.ts";
import { quietOperationsOf } from "./quiet-operations.ts";
import { roundTripEvidence } from "./round-trip-evidence.ts";

/**
 * Without faults, an operation may wait only for its policy's round trips and its loader. A longer wait
 * reveals a dependence on a retry, a background period or the next message on a connection, even though the
 * client gets a correct response in time.
 *
 * An operation is late if it takes at least one message delay more. Reports at most one violation per kind of
 * operation.
 */
export const noNeedlessWaits = defineInvariant({
  name: "no-needless-waits",
  isInternal: true,
  isUnconditional: true,
  isPrefixClosed: true,
  dependsOnSpeed: true,
  summary: "Without faults, operations take no more round trips than their policy needs.",
  evidence: roundTripEvidence,
  check(run) {
    const { roundTrips } = run;
    const quiet = roundTrips === undefined ? null : quietOperationsOf(run);
    if (roundTrips === undefined || quiet === null) return [];
    const { journeyUs, operations } = quiet;
    const loaderUs = loaderTimes(run);
    // Clients of the protocol named "many" keep their keys in a namespace. Each operation therefore needs an
    // extra read first, to learn whether the namespace was cleared.
    const firstly = run.plan.protocol === "many" ? roundTrips.get : 0;
    const following = roundTrips.again === undefined ? null : followingOwn(run.history);
    const late = new Map<string, { readonly needed: number; readonly operations: Operation[] }>();
    for (const operation of operations) {
      const { id, kind, callUs, returnUs } = operation;
      const ownTrips = following?.has(id) === true ? roundTrips.again : roundTripsOf(operation, roundTrips);
      if (ownTrips === null || ownTrips === undefined) continue;
      const needed = firstly + ownTrips;
      const waitedUs = returnUs - callUs - (loaderUs.get(id) ?? 0);
      if (waitedUs < (2 * needed + 1) * journeyUs) continue;
      const others = late.get(kind);
      if (others === undefined) late.set(kind, { needed, operations: [operation] });
      else others.operations.push(operation);
    }
    return [...late.values()].map((group) => describe(group.operations, group.needed, journeyUs));
  },
});

/**
 * Returns the ids of the writes that follow a write of the same key through the same machine, with no
 * concurrent write elsewhere. Reads in between are allowed.
 */
function followingOwn(history: RunRecord["history"]): ReadonlySet<string> {
  const following = new Set<string>();
  const last = new Map<string, { readonly before: Operation; readonly overlapping: readonly Operation[] }>();
  for (const operation of history.toSorted(compareByTime)) {
    const { id, key, kind, machine, callUs } = operation;
    if (kind === "get") continue;
    const known = last.get(key);
    const latest = known === undefined ? [] : [known.before, ...known.overlapping];
    const isOwn =
      known !== undefined && isChange(known.before) && latest.every((other) => other.machine === machine);
    if (isOwn && isChange(operation)) following.add(id);
    const overlapping = latest.filter(({ returnUs }) => returnUs > callUs && Number.isFinite(returnUs));
    last.set(key, { before: operation, overlapping });
  }
  return following;
}

function isChange({ kind, result, effect }: Operation): boolean {
  if (result !== "ok") return false;
  return (
    kind === "set" ||
    kind === "delete" ||
    (kind !== "getOrLoad" && effect !== undefined && effect !== "found")
  );
}

function loaderTimes({ loads }: RunRecord): ReadonlyMap<string, number> {
  const times = new Map<string, number>();
  for (const { operation, fromUs, untilUs } of loads) {
    times.set(operation, (times.get(operation) ?? 0) + untilUs - fromUs);
  }
  return times;
}

/** Returns the round trips that the operation needs, or null if that is unknown. */
function roundTripsOf({ kind, result, input }: Operation, roundTrips: RoundTrips): number | null {
  const { get, compareAndSet = 0, fill } = roundTrips;
  if (result !== "ok" || kind === "call") return null;
  // Allow for either operation, because a client that has not yet seen a value of the key sends a get instead
  // of the compare-and-set.
  if (kind === "compareAndSet") return Math.max(get, compareAndSet);
  if (kind === "getOrLoad") return waitsForOthers(input) ? null : get + fill;
  return roundTrips[kind];
}

function waitsForOthers(input: Operation["input"]): boolean {
  return typeof input === "object" && input !== null && "waitForOthersMs" in input;
}

function describe(operations: readonly Operation[], needed: number, journeyUs: number): Counterexample {
  const first = operations[0] as Operation;
  return {
    summary:
      `${counted(operations.length, "operation")} took longer than ${counted(needed, "round trip")} of ${time(2 * journeyUs)} ` +
      `while nothing was wrong; the first was ${placed(first)} of ${quoted(first.key)}`,
    ...firstFew(operations),
  };
}
