import { AbortedError } from "../kernel/kernel.ts";
import type { Violation } from "../contract/invariant.ts";
import { checkPlan } from "../plan/load/load-plan-check.ts";
import type { Outcome } from "../run/outcome.ts";
import type { Plan } from "../contract/plan.ts";
import type { System } from "../contract/system.ts";
import type { Fingerprint } from "./signature.ts";
import { type Registry, namesOf, systemOf } from "../registry/registry.ts";
import { planText } from "../plan/plan-text.ts";
import { isFair } from "./fair.ts";
import { partCount } from "./plan-size.ts";
import { limitMsAfter, matching, type TrialResult, type TrialRunner } from "./trial.ts";

/** What became of the smaller plans that were tried. */
export interface AttemptCounts {
  /** Those that were run. */
  readonly tried: number;
  /** Those that failed in the same way and were gone on with. */
  readonly kept: number;
  /** Run, and nothing was violated. */
  readonly passed: number;
  /** Run, and violated something else, or in another way. */
  readonly failedOtherwise: number;
  /** Run, and needed more events or real time than any smaller plan should, or ended its thread. */
  readonly unfinished: number;
  /** Run, and ended with an error. */
  readonly broken: number;
  /** What the first of those said; null while there is none. */
  readonly firstError: string | null;
  /** Not run: not a plan that could be loaded. */
  readonly invalid: number;
  /** Not run: perhaps no correct system survives it. See {@link isFair}. */
  readonly unfair: number;
}

/** No more attempts are allowed. */
export class AttemptsOver extends Error {
  override readonly name = "AttemptsOver";
  readonly reason: "candidates" | "time" | "interrupted";

  constructor(reason: AttemptsOver["reason"]) {
    super(`no more attempts: ${reason}`);
    this.reason = reason;
  }
}

/** Where shrinking stands, and the only way on. */
export interface Attempts {
  /** The smallest plan so far that fails in the same way. */
  readonly plan: Plan;
  /** How it fails. */
  readonly violation: Violation;
  readonly counts: AttemptCounts;
  /**
   * Runs a plan that is a little simpler. If it fails in the same way it becomes the plan.
   *
   * @throws AttemptsOver when there may be no further run
   */
  attempt(candidate: Plan): Promise<boolean>;
  /**
   * While `work` lasts, runs shortened copies of the candidates, if the plan fails so too. The plan itself keeps its time to
   * recover, and what `work` made of it is dropped unless a whole run confirms it.
   */
  withShortRuns(shorten: (plan: Plan) => Plan, work: () => Promise<void>): Promise<void>;
  /** Runs `work` on an earlier plan. The result replaces the current plan only if it has fewer operations and faults. */
  retryFrom(earlier: Pick<Attempts, "plan" | "violation">, work: () => Promise<void>): Promise<void>;
}

export interface AttemptOptions {
  readonly registry: Registry;
  readonly fingerprint: Fingerprint;
  readonly candidatesMax: number;
  readonly runner: TrialRunner;
  /** How much real time two runs of the failing plan took. */
  readonly firstRunsMs: number;
  /** Asked before each run and now and then within one; a reason ends the attempts. */
  readonly isOver: () => "time" | "interrupted" | null;
  readonly onKept: (attempts: Attempts) => void;
}

/** How many times the events of the failing run a candidate may have before it is given up. */
const EVENTS_FACTOR = 4;
const EVENTS_MIN = 10_000;

/**
 * @param first a run that fails in the way that all others have to
 * @param earlier attempts whose result to go on with
 */
export function createAttempts(first: Outcome, options: AttemptOptions, earlier?: Attempts): Attempts {
  const { registry, fingerprint, candidatesMax, runner, firstRunsMs, isOver, onKept } = options;
  const known = namesOf(registry);
  const eventsMax = first.statistics.eventCount * EVENTS_FACTOR + EVENTS_MIN;
  const limitMs = limitMsAfter(firstRunsMs);
  const counts = {
    tried: 0,
    kept: 0,
    passed: 0,
    failedOtherwise: 0,
    unfinished: 0,
    broken: 0,
    firstError: null as string | null,
    invalid: 0,
    unfair: 0,
  };
  let { plan } = earlier ?? first;
  let violation = earlier?.violation ?? (matching(first, fingerprint) as Violation);
  const seen = new Set([planText(plan)]);
  let toRun = whole;
  let isRetrying = false;

  const attempts: Attempts = {
    get plan() {
      return plan;
    },
    get violation() {
      return violation;
    },
    counts,
    async attempt(candidate) {
      const text = planText(toRun(candidate));
      if (seen.has(text)) return false;
      seen.add(text);
      if (checkPlan(candidate, known).length > 0 || !hasItsMachines(systemOf(registry, plan), candidate)) {
        counts.invalid++;
        return false;
      }
      if (!isFair(plan, candidate)) {
        counts.unfair++;
        return false;
      }
      const over = isOver();
      if (over !== null) throw new AttemptsOver(over);
      if (counts.tried >= candidatesMax) throw new AttemptsOver("candidates");
      counts.tried++;
      const result = await finish(toRun(candidate));
      if (result.kind !== "ran") {
        counts[result.kind]++;
        if (result.kind === "broken") counts.firstError ??= result.message;
        return false;
      }
      const { found, hasPassed } = result;
      if (found === null || isExcusedUnlike(found, violation)) {
        if (hasPassed) counts.passed++;
        else counts.failedOtherwise++;
        return false;
      }
      counts.kept++;
      plan = candidate;
      violation = found;
      if (!isRetrying) onKept(attempts);
      return true;
    },
    async retryFrom(start, work) {
      const best = { plan, violation };
      ({ plan, violation } = start);
      isRetrying = true;
      try {
        await work();
      } finally {
        isRetrying = false;
        if (partCount(plan) < partCount(best.plan)) onKept(attempts);
        else ({ plan, violation } = best);
      }
    },
    async withShortRuns(shorten, work) {
      const before = { plan, violation };
      toRun = shorten;
      try {
        if (!(await attempts.attempt(plan))) toRun = whole;
        await work();
      } finally {
        if (toRun !== whole && plan !== before.plan) {
          const result = await runner(
            { candidate: plan, fingerprint, eventsMax },
            { isAborted: () => false, limitMs },
          );
          if (result.kind === "ran" && result.found !== null) seen.add(planText(plan));
          else ({ plan, violation } = before);
        }
        toRun = whole;
      }
    },
  };
  return attempts;

  async function finish(candidate: Plan): Promise<TrialResult> {
    const isAborted = (): boolean => isOver() !== null;
    try {
      return await runner({ candidate, fingerprint, eventsMax }, { isAborted, limitMs });
    } catch (error) {
      throw error instanceof AbortedError ? new AttemptsOver(isOver() ?? "interrupted") : error;
    }
  }
}

const whole = (plan: Plan): Plan => plan;

/** A system whose machines all play parts of their own can do without none of them. */
function hasItsMachines({ machines }: System, { cluster }: Plan): boolean {
  return machines === undefined || cluster.machines.length > machines.services.length;
}

/** A run in which the promise has ended no longer shows that the subject breaks it. */
export function isExcusedUnlike(found: Violation, original: Violation): boolean {
  return found.endedBy !== undefined && original.endedBy === undefined;
}
