/**
 * Tests whether an instance that remembers which resources exist rejects one that another instance has
 * created since.
 */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import { aimedAtLatest } from "../faults/open-trial.ts";
import { type ListedPair, planned } from "../listed-pair.ts";
import { createdIdIn, isPlainWrite, type Surveyed } from "../surveyed.ts";
import { listedSequence } from "./sequences.ts";

const DEPENDENTS_MAX = 8;

/**
 * Lists one sequence for each write whose result other requests refer to. The first instance creates a
 * resource and receives the dependent requests as a warm-up. Then the second instance creates another, and
 * the first receives the same requests for it.
 */
export function listDependents(
  operations: readonly Surveyed[],
  setup: readonly PlanOperation[],
): ListedPair[] {
  return operations.filter(isPlainWrite).flatMap((creator) => {
    const { request } = creator;
    const dependents = operations
      .flatMap((of) => {
        const id =
          of.isOnlyForRaces || of.request.f === request.f ? undefined : createdIdIn(of, creator, setup);
        return id === undefined ? [] : { of, id };
      })
      .toSorted((a, b) => Number(b.of.isRead) - Number(a.of.isRead))
      .slice(0, DEPENDENTS_MAX);
    if (dependents.length === 0) return [];
    const withValues = (of: Surveyed, values: number): PlanOperation =>
      planned(
        of.source.request(of.request.f, { ...of.choice, values }) ?? of.request,
        `${of.request.id}-for-${request.id}-${values}`,
      );
    const aimed = (some: typeof dependents, values: number): PlanOperation[] =>
      some.map(({ of, id }) => {
        const sent = withValues(of, values);
        return { ...sent, input: aimedAtLatest(sent, id) };
      });
    // Warm up the instance with requests that leave the resource's tables unchanged, since a change would
    // evict it from memory.
    const warming = dependents.filter(
      ({ of }) => of.isRead || ![...of.writes].some((table) => creator.writes.has(table)),
    );
    const earlier = [
      withValues(creator, 1),
      ...aimed((warming.length > 0 ? warming : dependents).toReversed(), 1),
    ];
    const later = aimed(dependents, 2);
    return listedSequence("request", [creator, ...dependents.map(({ of }) => of)], { earlier, later });
  });
}
