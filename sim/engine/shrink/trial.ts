import { AbortedError, RunawayError } from "../kernel/kernel.ts";
import type { Violation } from "../contract/invariant.ts";
import type { Plan } from "../contract/plan.ts";
import { type Registry, optionsFor } from "../registry/registry.ts";
import type { Outcome } from "../run/outcome.ts";
import { run } from "../run/run.ts";
import type { RunOptions } from "../run/run-options.ts";
import { type Fingerprint, fingerprintOf, isSameFingerprint } from "./signature.ts";

/** A request to run one candidate plan. It is plain data, like its result, so that it can be sent to a worker thread. */
export interface CandidateTask {
  readonly candidate: Plan;
  readonly fingerprint: Fingerprint;
  readonly eventsMax: number;
}

export type CandidateResult =
  | { readonly kind: "ran"; readonly found: Violation | null; readonly hasPassed: boolean }
  | { readonly kind: "unfinished" }
  | { readonly kind: "broken"; readonly message: string };

export interface CandidateLimits {
  readonly isAborted: () => boolean;
  /** A real-time limit far above what a terminating run needs. It can only be enforced on a worker thread. */
  readonly limitMs: number;
}

/** The time limit of a candidate is generous, so that shrinking gives the same result on a busy computer. */
const TIME_FACTOR = 10;
const TIME_MIN_MS = 5000;

/** @param usualMs the real time that earlier runs of the plan took */
export function limitMsAfter(usualMs: number): number {
  return usualMs * TIME_FACTOR + TIME_MIN_MS;
}

/** Runs one candidate plan. @throws AbortedError if `isAborted` returns true */
export type CandidateRunner = (trial: CandidateTask, limits: CandidateLimits) => Promise<CandidateResult>;

/**
 * Runs one candidate plan in the current thread.
 *
 * @throws AbortedError if `isAborted` returns true
 */
export async function runCandidate(
  registry: Registry,
  { candidate, fingerprint, eventsMax }: CandidateTask,
  isAborted: () => boolean = () => false,
  chooser?: RunOptions["chooser"],
): Promise<CandidateResult> {
  let outcome: Outcome;
  try {
    outcome = await run(candidate, { ...optionsFor(registry, candidate), eventsMax, isAborted, chooser });
  } catch (error) {
    if (error instanceof AbortedError) throw error;
    if (error instanceof RunawayError) return { kind: "unfinished" };
    return { kind: "broken", message: error instanceof Error ? error.message : String(error) };
  }
  return { kind: "ran", found: matching(outcome, fingerprint), hasPassed: outcome.violations.length === 0 };
}

export function matching({ plan, record, violations }: Outcome, wanted: Fingerprint): Violation | null {
  const isWanted = (violation: Violation): boolean =>
    violation.invariant === wanted.invariant &&
    isSameFingerprint(fingerprintOf(plan.policy, violation, record.history), wanted);
  return violations.find(isWanted) ?? null;
}
