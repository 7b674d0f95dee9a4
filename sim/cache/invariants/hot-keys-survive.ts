import { DEFAULT_TIMING } from "../../../src/index.ts";
import { REPORT_MS } from "../../../src/operations/hot-keys.ts";
import { type Counterexample, defineInvariant } from "../../engine/check/counterexample.ts";
import { firstFaultUs } from "../../engine/run/first-fault.ts";
import { counted, placed, quoted } from "../../engine/check/wording.ts";
import type { Operation } from "../../engine/contract/history.ts";
import type { RunRecord } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import type { TimeSpan } from "../../engine/kernel/time-span.ts";
import { announces, evicts } from "../adapter/cache-settings.ts";
import { hasApiOperations, isAbsence } from "../adapter/uses.ts";
import { kindOfFault } from "../../engine/world/faults/index.ts";

/**
 * A replica evicts a value only after `recordsMax` other keys were used. A miss is therefore wrong if all of
 * these hold:
 *
 * - Two hits came before the first fault, far enough apart that every replica learned of the first and has
 *   the value.
 * - Since the first hit, clients have used fewer other keys than a node can hold.
 * - Since then, machines have only crashed, paused or been partitioned, and none has restarted.
 * - The key was not deleted since, and none of its values has a TTL.
 */
export const hotKeysSurvive = defineInvariant({
  name: "hot-keys-survive",
  evidence: ({ plan }) => ({ checked: isPredictable(plan) ? 1 : 0, waived: 0 }),
  isUnconditional: true,
  isPrefixClosed: true,
  looksInside: true,
  summary: "With eviction enabled, a recently read value is still cached after a failover.",
  check(run) {
    if (!isPredictable(run.plan)) return [];
    const unrest = [{ fromUs: firstFaultUs(run.plan), untilUs: Infinity }, ...run.longJourneys];
    return [...groupBy(run.history, ({ key }) => key)].flatMap(([key, operations]) => {
      if (run.owners(key) === null || operations.some(({ ttlMs }) => ttlMs !== null)) return [];
      const hits = operations.filter((operation) => isHit(operation, run));
      const losses = operations.filter(isMiss).flatMap((miss) => lossAt(miss, hits, unrest, run) ?? []);
      return losses.slice(0, 1);
    });
  },
});

/**
 * Whether evictions are predictable: the history names all keys, the plan fixes the fault times, and capacity
 * is counted in keys.
 */
function isPredictable(plan: Plan): boolean {
  const { recordsMax, bytesMax } = plan.thresholds ?? {};
  return (
    evicts(plan) &&
    recordsMax !== undefined &&
    bytesMax === undefined &&
    plan.protocol === undefined &&
    plan.changes === undefined &&
    plan.deadlineMs <= DEFAULT_TIMING.deadlineMs &&
    !announces(plan) &&
    !hasApiOperations(plan) &&
    plan.faults.every(({ when }) => when === undefined)
  );
}

function overlaps({ fromUs, untilUs }: TimeSpan, startUs: number, endUs: number): boolean {
  return fromUs <= endUs && untilUs >= startUs;
}

/**
 * Whether the operation was a cache hit. A load that overlaps another client's loader may have shared its
 * value instead.
 */
function isHit({ kind, key, value, effect, callUs, returnUs }: Operation, { loads }: RunRecord): boolean {
  if (kind === "get") return value !== null;
  const isShared = loads.some((load) => load.key === key && overlaps(load, callUs, returnUs));
  return kind === "getOrLoad" && effect === "found" && !isShared;
}

function isMiss({ kind, result, value, effect }: Operation): boolean {
  return result === "ok" && (kind === "get" ? value === null : kind === "getOrLoad" && effect === "wrote");
}

function lossAt(
  miss: Operation,
  hits: readonly Operation[],
  unrest: readonly TimeSpan[],
  run: RunRecord,
): Counterexample | null {
  const { plan, history } = run;
  // The longest time until all replicas know of a hit and have the value. That takes the reporting delay plus
  // three messages: the hit report, a fetch and its reply. Without faults, each message takes under half the
  // deadline.
  const spreadUs = 1000 * (REPORT_MS + 1.5 * plan.deadlineMs);
  const earlier = hits.filter(({ returnUs }) => returnUs < miss.callUs);
  for (const first of earlier.toReversed()) {
    const second = earlier.find(({ callUs }) => callUs >= first.returnUs + spreadUs);
    const sinceUs = first.callUs - spreadUs;
    if (second === undefined || unrest.some((span) => overlaps(span, sinceUs, second.returnUs))) continue;
    const since = history.filter(({ callUs, returnUs }) => callUs <= miss.returnUs && returnUs >= sinceUs);
    const others = new Set(since.map(({ key }) => key)).size - 1;
    const room = plan.thresholds?.["recordsMax"] ?? 0;
    if (others >= room || mayBeDeleted(miss, sinceUs, run) || !hasOnlyFailovers(plan, sinceUs, miss.returnUs))
      return null;
    const summary =
      `${placed(miss)} did not find ${quoted(miss.key)}, though clients had used only ${counted(others, "other key")} since ` +
      `${placed(first)} found it, and a node has room for ${room}`;
    return { key: miss.key, summary, operations: [first, second, miss] };
  }
  return null;
}

function mayBeDeleted(miss: Operation, sinceUs: number, { history }: RunRecord): boolean {
  return history.some(
    ({ kind, key, result, callUs, returnUs }) =>
      kind === "delete" &&
      key === miss.key &&
      callUs <= miss.returnUs &&
      (result === "indeterminate" || (result === "ok" && returnUs >= sinceUs)),
  );
}

function hasOnlyFailovers({ faults }: Plan, sinceUs: number, untilUs: number): boolean {
  return faults.every((fault) => {
    const { startMs, endMs } = fault;
    if (!overlaps({ fromUs: 1000 * startMs, untilUs: 1000 * endMs }, sinceUs, untilUs)) return true;
    return isAbsence(fault) && (kindOfFault(fault).effect !== "stop" || 1000 * endMs > untilUs);
  });
}
