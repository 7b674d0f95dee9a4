/**
 * Decides which recorded requests need their own race test although an earlier one has the same route and
 * fields. Booking one of 400 tickets and booking the last ticket look alike, and only sending them again
 * tells them apart.
 */
import type { PlanOperation } from "../../engine/contract/plan.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import {
  type Repeat,
  type RequestSource,
  type TrialRequest,
  USUAL_CHOICE,
} from "../workloads/request-source.ts";
import type { AfterEffects } from "./after-effects.ts";
import { NEAR } from "./find-limits.ts";
import { type Observation, sentCallsIn, type TrialResponse, backendCallsOf } from "./observation.ts";
import { patternOf, signatureOf } from "./orders.ts";
import { type Candidate, referencesOf, type Surveyed } from "./surveyed.ts";
import { wordsIn } from "./touched-rows.ts";
import { storedMovementsIn } from "./trends.ts";
import type { TrialRunner } from "./trial-runner.ts";

/** The maximum number of repeated requests to examine. */
export const REPEATED_MAX = 200;
/**
 * Seeds for the values of the probe requests: the same request twice, then as many variants as are sent to
 * find a limit.
 */
const PROBE_VALUES = [0, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11];
/**
 * How many reads of other rows to send after the tested requests, in addition to the first read of each kind.
 */
const OTHER_ROWS_MAX = 4;

export const isRepeat = ({ source, request }: Surveyed): boolean => source.repeats?.has(request.f) === true;

const shapeOf = (source: RequestSource, f: string): string => source.repeats?.get(f)?.first ?? f;

/**
 * Chooses which repeated requests to test, taking evenly from each kind, so that a frequent one cannot
 * displace a rare one.
 */
export function chooseRepeats(
  repeats: ReadonlyMap<string, Repeat>,
): Record<"reads" | "writes" | "leftOut", string[]> {
  const leftOut = [...groupBy([...repeats], ([, { first }]) => first).values()]
    .flatMap((same) => same.map(([f], rank) => ({ f, rank })))
    .sort((a, b) => a.rank - b.rank)
    .slice(REPEATED_MAX)
    .map(({ f }) => f);
  const chosen = [...repeats].filter(([f]) => !leftOut.includes(f));
  return {
    reads: chosen.flatMap(([f, { isRead }]) => (isRead ? f : [])),
    writes: chosen.flatMap(([f, { isRead }]) => (isRead ? [] : f)),
    leftOut,
  };
}

/**
 * Fingerprints a series of requests by statuses, calls and source lines. Data, such as the remaining stock,
 * is ignored.
 */
function behaviorOf({ answers, calls, waits = [], effects }: Observation): string {
  function stepsOf({ operation, status, isAccepted }: TrialResponse): string {
    const made = backendCallsOf(calls, operation).map(signatureOf);
    const awaited = waits.flatMap(({ activity, kind }) => (activity === operation ? patternOf(kind) : []));
    return JSON.stringify([status, isAccepted, [...new Set([...made, ...awaited])].sort()]);
  }
  const [first, second, ...later] = answers.flatMap((answer) => (answer ? stepsOf(answer) : []));
  const tables = new Set(effects.map(({ table }) => table));
  return JSON.stringify([first, second, [...new Set([second, ...later])], [...tables].sort()]);
}

/** The subset of the `Survey` class that this file needs to send requests. */
interface Survey {
  readonly afterEffects: AfterEffects;
  planned(request: TrialRequest): PlanOperation;
  limitProximityOf(of: Surveyed): Promise<number>;
}

export class RepeatedWrites {
  private readonly runner: TrialRunner;
  private readonly survey: Survey;
  private readonly proximities = new Map<string, number>();
  private readonly behaviors = new Map<string, string>();

  constructor(runner: TrialRunner, survey: Survey) {
    this.runner = runner;
    this.survey = survey;
  }

  /** Whether an already probed write of the same kind behaves as `f` does in the state `before`. */
  async isCovered(source: RequestSource, f: string, before: readonly PlanOperation[]): Promise<boolean> {
    const repeat = source.repeats?.get(f);
    if (repeat === undefined || repeat.isRead || repeat.hasNewConflict === true) return false;
    for (const known of this.survey.afterEffects.operations) {
      if (known.source !== source || shapeOf(source, known.request.f) !== repeat.first) continue;
      const expected = await this.probe(known.request.f, known.before, known);
      if (expected !== (await this.probe(f, before, known))) continue;
      const proximity = await this.limitProximityOf(known.request.f, known.before, known);
      if (proximity === NEAR || proximity >= (await this.limitProximityOf(f, before, known))) return true;
    }
    return false;
  }

  /**
   * Estimates how close a request is to a limit. The same request may reach a limit for one account but not
   * for another.
   */
  private async limitProximityOf(
    f: string,
    before: readonly PlanOperation[],
    like: Surveyed,
  ): Promise<number> {
    const choice = { ...USUAL_CHOICE, before };
    const made = like.source.request(f, choice);
    const hasNumbers =
      (like.source.numbersOf?.(f) ?? []).length > 0 || storedMovementsIn(like.seen).length > 0;
    if (made === null || !hasNumbers) return 0;
    const proximity =
      this.proximities.get(f) ??
      (await this.survey.limitProximityOf({ ...like, request: this.survey.planned(made), choice, before }));
    this.proximities.set(f, proximity);
    return proximity;
  }

  /**
   * Sends operation `f` and returns a fingerprint of its behavior. @param like a similar write, whose
   * settling time is reused
   */
  private async probe(f: string, before: readonly PlanOperation[], like: Surveyed): Promise<string> {
    const known = this.behaviors.get(f);
    if (known !== undefined) return known;
    const { runner, survey } = this;
    const { afterEffects } = survey;
    const requests = PROBE_VALUES.flatMap(
      (values) => like.source.request(f, { ...USUAL_CHOICE, values, before }) ?? [],
    ).map((request) => survey.planned(request));
    await afterEffects.enter(before);
    runner.site.calls.traceSources(true);
    const seen = await afterEffects.observe(requests, [], like.settleMs, new Set(requests).size === 1);
    runner.site.calls.traceSources(false);
    if (like.isRemembered || seen.answers.some((answer) => answer?.status === 429))
      runner.requireEmptyMemory();
    // A request that is rejected at once reveals nothing, so give it a unique fingerprint.
    const behavior = seen.answers[0]?.isAccepted === true ? behaviorOf(seen) : f;
    this.behaviors.set(f, behavior);
    return behavior;
  }
}

/**
 * Adds reads of other rows to the reads that observe a test, preferring those that name a row that the writes
 * change.
 *
 * @param ranked all reads that may show the writes, most relevant first
 */
export function withOtherRows(
  chosen: readonly Surveyed[],
  ranked: readonly Surveyed[],
  writes: readonly Candidate[],
): Surveyed[] {
  const repeats = ranked.filter(isRepeat);
  if (repeats.length === 0) return [...chosen];
  const effects = writes.flatMap(({ seen }) => seen.effects);
  const keys = new Set(wordsIn(effects.map(({ row, keyFields }) => keyFields.map((name) => row[name]))));
  const values = new Set(wordsIn(effects.map(({ row }) => Object.values(row))));
  const named = new Set(writes.flatMap(({ request }) => referencesOf(request)));
  function relevanceOf({ request, seen }: Surveyed): number {
    const sent = wordsIn(sentCallsIn(seen).map((call) => [call.request.summary, call.request.body ?? ""]));
    const countIn = (words: ReadonlySet<string>): number => sent.filter((word) => words.has(word)).length;
    return countIn(keys) + countIn(values) + 2 * Number(referencesOf(request).some((id) => named.has(id)));
  }
  // Identifies what a read fetches, to drop duplicates: two recorded reads may resolve to the same resource
  // here.
  const targetOf = ({ source, request }: Surveyed): string =>
    referencesOf(request).length === 0
      ? request.f
      : JSON.stringify([shapeOf(source, request.f), request.input]);
  const all = [...chosen, ...repeats.sort((a, b) => relevanceOf(b) - relevanceOf(a))];
  return [...groupBy(all, targetOf).values()]
    .map(([first]) => first)
    .slice(0, chosen.length + OTHER_ROWS_MAX);
}
