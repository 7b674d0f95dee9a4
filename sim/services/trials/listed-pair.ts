/** One test case of the catalog, with the requests that it needs. */
import type { PlanOperation } from "../../engine/contract/plan.ts";
import type { CatalogPair } from "./trial-catalog.ts";
import { isReplayed, type TrialRequest } from "../workloads/request-source.ts";
import type { Candidate } from "./surveyed.ts";
import type { TrialPair } from "./plan-format.ts";

export interface ListedPair extends Omit<CatalogPair, "setup"> {
  readonly candidates: readonly Candidate[];
  /** Every request that the test case sends. */
  readonly requests: readonly PlanOperation[];
}

export const idsOf = (requests: readonly PlanOperation[]): string[] => requests.map(({ id }) => id);

/** The operation names of the two requests under test. */
export const operationsOf = ({ pair, requests }: ListedPair): string[] =>
  requests.filter(({ id }) => pair.requests.includes(id)).map(({ f }) => f);

/**
 * Sorts the pairs from latest to earliest in the recording, because rolling back to an earlier state needs no
 * requests.
 */
export function latestFirst(pairs: readonly ListedPair[]): ListedPair[] {
  const depthOf = ({ candidates: [first] }: ListedPair): number =>
    first?.before.filter(isReplayed).length ?? 0;
  return pairs.toSorted((a, b) => depthOf(b) - depthOf(a));
}

/** Turns a request that did not come from `Survey.planned` into a plan operation with the given id. */
export const planned = (request: TrialRequest, id: string): PlanOperation => ({
  ...request,
  id,
  client: "A",
  atMs: 0,
});

interface Sent {
  readonly before: readonly PlanOperation[];
  /** The two requests to send. If the second is omitted, the first is sent twice. */
  readonly requests: readonly [PlanOperation, PlanOperation?];
  readonly reads: readonly PlanOperation[];
}

export function listedPair(
  { before, requests: [first, second = first], reads }: Sent,
  rest: Omit<TrialPair, keyof Sent>,
  orderCount: number,
  candidates: readonly Candidate[],
): ListedPair {
  const pair: TrialPair = {
    before: idsOf(before),
    requests: [first.id, second.id],
    reads: idsOf(reads),
    ...rest,
  };
  return { pair, orderCount, candidates, requests: [...before, first, second, ...reads] };
}
