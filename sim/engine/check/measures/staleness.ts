import type { Operation } from "../../contract/history.ts";
import type { Outcome } from "../../run/outcome.ts";
import { byKey } from "../by-key.ts";
import { type StaleRead, staleReads } from "../register/register-staleness.ts";
import { isHit } from "../sessions/session-reads.ts";
import { type Figure, ratio, samples, value } from "./measure.ts";
import { isGet, withoutCalls, systemOperations } from "./workload-operations.ts";

/**
 * The share of hits that are stale. A hit is stale if its value had certainly been replaced before the read
 * was called, by a write that began after the value's own write had ended. Misses are covered by the hit
 * ratio and `lostWrites`.
 */
export function staleHits(outcome: Outcome): Figure {
  const hits = systemOperations(outcome.record).filter(isHit);
  return ratio(staleOf(outcome).length, hits.length);
}

/** For each stale hit, the milliseconds since its value had been replaced. 0 if all hits were fresh. */
export function staleAge(outcome: Outcome): Figure {
  const ages = staleOf(outcome).map(({ byUs }) => byUs / 1000);
  return ages.length === 0 && hasHits(outcome) ? value(0) : samples(ages);
}

/** For each hit, the number of versions by which it was out of date. A fresh hit counts as 0. */
export function versionsBehind(outcome: Outcome): Figure {
  const behind = staleOf(outcome).map(({ versions }) => versions);
  const hitCount = systemOperations(outcome.record).filter(isHit).length;
  return samples([...Array.from({ length: hitCount - behind.length }, () => 0), ...behind]);
}

/**
 * The share of hits that are at least `versionCount` versions behind (k-staleness; Bailis et al., VLDB 2012).
 */
export function behindBy(versionCount: number): (outcome: Outcome) => Figure {
  return (outcome) => {
    const behind = staleOf(outcome).filter(({ versions }) => versions >= versionCount);
    return ratio(behind.length, systemOperations(outcome.record).filter(isHit).length);
  };
}

/** The share of stale hits among those called at least `ms` after the last write of their key had ended. */
export function staleAfter(ms: number): (outcome: Outcome) => Figure {
  return (outcome) => {
    const late = observedHits(outcome).filter(({ sinceMs }) => sinceMs >= ms);
    return ratio(late.filter(({ isStale }) => isStale).length, late.length);
  };
}

/**
 * The age of the stalest hit of a run in milliseconds. 0 if all hits were fresh, and null if there were no
 * hits.
 */
export function oldestHit(outcome: Outcome): Figure {
  if (!hasHits(outcome)) return value(null);
  return value(staleOf(outcome).reduce((most, { byUs }) => Math.max(most, byUs / 1000), 0));
}

/** A hit, with the time that had passed since the latest write of its key had ended. */
export interface ObservedHit {
  readonly callMs: number;
  readonly sinceMs: number;
  readonly isStale: boolean;
}

/** Lists each hit that followed a write of its key, with the time since the latest such write. */
export function observedHits({ record }: Outcome): readonly ObservedHit[] {
  const inWindow = hitIdsOf(record);
  return [...byKey(withoutCalls(record).history).values()].flatMap((operations) => {
    const stale = new Set(outdatedReads(operations, record).map(({ read }) => read));
    const ends = operations
      .filter((operation) => !isGet(operation) && operation.result === "ok")
      .map(({ returnUs }) => returnUs)
      .sort((a, b) => a - b);
    let next = 0;
    return operations.flatMap((operation) => {
      const { callUs } = operation;
      while (next < ends.length && (ends[next] as number) < callUs) next++;
      const latestUs = ends[next - 1];
      if (!inWindow.has(operation.id) || latestUs === undefined) return [];
      return [{ callMs: callUs / 1000, sinceMs: (callUs - latestUs) / 1000, isStale: stale.has(operation) }];
    });
  });
}

function staleOf({ record }: Outcome): readonly StaleRead[] {
  const inWindow = hitIdsOf(record);
  return [...byKey(withoutCalls(record).history).values()]
    .flatMap((operations) => outdatedReads(operations, record))
    .filter(({ read }) => inWindow.has(read.id));
}

/** Each fill stores a unique value, but a later fill of the same data makes no earlier one stale. */
function outdatedReads(operations: readonly Operation[], { origin }: Outcome["record"]): StaleRead[] {
  return staleReads(operations).filter(({ read }) => origin?.isCurrent?.(read) !== true);
}

function hitIdsOf(record: Outcome["record"]): Set<string> {
  return new Set(systemOperations(record).flatMap((each) => (isHit(each) ? each.id : [])));
}

function hasHits({ record }: Outcome): boolean {
  return systemOperations(record).some(isHit);
}
