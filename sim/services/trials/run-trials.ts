/** Runs the trials of a plan. Only such plans load this folder. */
import type { Violation } from "../../engine/contract/invariant.ts";
import type { History } from "../../engine/contract/history.ts";
import type { Plan, PlanOperation } from "../../engine/contract/plan.ts";
import { NO_RACES, type PairResult, RACE_WARNING, type Trials } from "../../engine/contract/trials.ts";
import type { Effect } from "../effects/effect.ts";
import { findingOf, isSamePair, pairName, warningText, type Wording } from "./finding.ts";
import { Lab, type Site } from "./lab.ts";
import { Variation } from "./outcome.ts";
import { type Bench, tryPair } from "./try-pair.ts";
import { isWarning } from "./verdict.ts";

/** What a machine file says about races. */
export interface RaceSettings {
  /** Pairs of operations whose races are known, as a finding names them: `"POST /likes"`, or `"DELETE /posts/{id} + POST /likes"`. */
  readonly accept?: readonly string[];
  /** Tables, collections or patterns of keys whose content does not matter. */
  readonly ignore?: readonly string[];
  /** Hand-written operations that run once before all trials, in this order, as to log in and to create what the others use. */
  readonly setup?: readonly string[];
  /** 2 if hand-written operations act as the `user` that they are given. Default: 1. */
  readonly users?: 1 | 2;
}

export interface TrialReport {
  readonly pairs: readonly PairResult[];
  findings(history: History): Violation[];
}

/** The bookkeeping of job queues. What the jobs do is what counts. */
const QUEUE_KEY = /^(?:bull|bq):/;

/** Whether an effect is a part of the stored state. Keys that expire count by what reads show. */
export function stateFilter(ignored: readonly string[]): {
  isIgnored: (table: string) => boolean;
  isState: (effect: Effect) => boolean;
} {
  const tables = new Set(ignored.map((table) => table.toLowerCase()));
  const isIgnored = (table: string): boolean => tables.has(table.toLowerCase()) || QUEUE_KEY.test(table);
  return { isIgnored, isState: ({ table, isTemporary }) => isTemporary !== true && !isIgnored(table) };
}

/** @param onPair called before each pair, with its index */
export async function runTrials(
  site: Site,
  plan: Plan,
  { accept = [], ignore = [] }: RaceSettings,
  wording: Wording,
  onPair?: (index: number) => void,
): Promise<TrialReport> {
  const trials = plan.trials as Trials;
  const requests = new Map(plan.operations.map((operation) => [operation.id, operation]));
  function requestOf(id: string): PlanOperation {
    const request = requests.get(id);
    if (request === undefined) throw new RangeError(`trials: the plan has no operation "${id}"`);
    return request;
  }
  const lab = await Lab.open(site, trials.readyMs);
  lab.setupSettleMs = Math.max(0, ...trials.pairs.map(({ settleMs }) => settleMs));
  for (const request of trials.setup.map(requestOf)) await lab.keep(request);
  await lab.idle(lab.setupSettleMs);

  const { isIgnored, isState } = stateFilter([...trials.ignoredTables, ...ignore]);
  const bench: Bench = {
    lab,
    variation: new Variation(isState),
    isIgnored,
    requestOf,
    traceSources: site.calls.traceSources,
  };
  const pairs: PairResult[] = [];
  const found: (Omit<Violation, "operations"> & { readonly operations: readonly string[] })[] = [];
  for (const [index, pair] of trials.pairs.entries()) {
    onPair?.(index);
    const name = pairName(pair.requests.map((id) => wording.labelOf(requestOf(id).f)));
    const isAccepted = accept.some((each) => isSamePair(each, name));
    const convicts = trials.isSearch !== true && !isAccepted;
    const { orderCount, suspect, isUntested = false } = await tryPair(bench, pair, convicts);
    const warning =
      suspect !== null && isWarning(suspect.verdict) ? warningText(suspect, wording) : undefined;
    const isReported = suspect !== null && !isAccepted;
    pairs.push({
      orderCount,
      ...(isUntested && { isUntested }),
      isSuspect: isReported && warning === undefined,
      ...(isReported && warning !== undefined && { warning }),
    });
    if (isUntested && convicts) {
      const summary = `Nothing was tested: one after the other, the requests of ${name} are refused, or do not repeat their answers. If the API has changed, search again and save the new plan.`;
      found.push({ invariant: NO_RACES, summary, key: null, notes: [], operations: [] });
    }
    if (suspect === null || !convicts) continue;
    const { notes, ...rest } = findingOf(suspect, wording);
    const isOnlyWarned = warning === undefined && !plan.invariants.includes(NO_RACES);
    const advice = isOnlyWarned
      ? [`To fail on races, add to the machine file: checks: { "${NO_RACES}": "fail" }.`]
      : [];
    const finding = { ...rest, notes: [...notes, ...advice], key: null };
    found.push(
      warning === undefined
        ? { ...finding, invariant: NO_RACES }
        : { ...finding, invariant: RACE_WARNING, summary: warning },
    );
  }
  return {
    pairs,
    findings: (history) =>
      found.map((each) => ({
        ...each,
        operations: history.filter(({ id }) => each.operations.includes(id)),
      })),
  };
}
