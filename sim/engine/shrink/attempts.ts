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

/** Counts the outcomes of the candidate plans that shrinking has tried. */
export interface AttemptCounts {
  /** The number of candidates that were run. */
  readonly tried: number;
  /** Candidates that failed in the same way, and so replaced the current plan. */
  readonly kept: number;
  /** Candidates that violated no invariant. */
  readonly passed: number;
  /** Candidates that violated another invariant, or the same one in another way. */
  readonly failedOtherwise: number;
  /** Candidates that exceeded the event limit or the real-time limit, or terminated their thread. */
  readonly unfinished: number;
  /** Candidates whose run threw an error. */
  readonly broken: number;
  /** The message of the first error that a candidate's run threw, or null. */
  readonly firstError: string | null;
  /** Candidates that were skipped because they are not valid plans. */
  readonly invalid: number;
  /** Candidates that were skipped because even a correct system might not survive them. See {@link isFair}. */
  readonly unfair: number;
}

/** Thrown to end shrinking when a limit is reached or the user interrupts it. */
export class AttemptsOver extends Error {
  override readonly name = "AttemptsOver";
  readonly reason: "candidates" | "time" | "interrupted";

  constructor(reason: AttemptsOver["reason"]) {
    super(`no more attempts: ${reason}`);
    this.reason = reason;
  }
}

/** The state of shrinking. Every shrinking step changes the current plan through these methods. */
export interface Attempts {
  /** The smallest plan so far that fails in the same way. */
  readonly plan: Plan;
  /** The violation in the run of the current plan. */
  readonly violation: Violation;
  readonly counts: AttemptCounts;
  /**
   * Runs a slightly simpler plan. If it fails in the same way, it becomes the current plan.
   *
   * @throws AttemptsOver when no further run is allowed
   */
  attempt(candidate: Plan): Promise<boolean>;
  /**
   * During `work`, runs shortened copies of the candidates, provided that the shortened current plan still fails. The plan itself
   * keeps its recovery time, and the changes of `work` are discarded unless a full-length run confirms them.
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
  /** Called before each run and periodically during it. Returning a reason ends shrinking. */
  readonly isOver: () => "time" | "interrupted" | null;
  readonly onKept: (attempts: Attempts) => void;
}

/** A candidate is abandoned once it has fired this many times as many events as the original failing run. */
const EVENTS_FACTOR = 4;
const EVENTS_MIN = 10_000;

/**
 * @param first the original failing run, whose failure every candidate must reproduce
 * @param earlier previous attempts, whose current plan is the starting point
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

/** Whether the plan still has all machines of a system in which each machine has its own role. */
function hasItsMachines({ machines }: System, { cluster }: Plan): boolean {
  return machines === undefined || cluster.machines.length > machines.services.length;
}

/** Whether only the new violation is excused because its guarantee had ended. Such a run no longer shows the bug. */
export function isExcusedUnlike(found: Violation, original: Violation): boolean {
  return found.endedBy !== undefined && original.endedBy === undefined;
}
