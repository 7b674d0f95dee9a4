import { RunawayError } from "../kernel/kernel.ts";
import type { Violation } from "../contract/invariant.ts";
import type { Plan } from "../contract/plan.ts";
import type { Registry } from "../registry/registry.ts";
import type { RunOptions } from "../run/run-options.ts";
import { isSameFailure, judgeRun } from "./failure.ts";
import type { Fingerprint } from "./signature.ts";

/** A request to run one candidate plan. It is plain data, like its result, so that it can be sent to a worker thread. */
export interface CandidateTask {
  readonly candidate: Plan;
  readonly fingerprint: Fingerprint;
  /** Default: the plan's own limit, which a candidate must reach to count as the same runaway. */
  readonly eventsMax: number | undefined;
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
  const limit = eventsMax === undefined ? {} : { eventsMax };
  const { error, failures } = await judgeRun(registry, candidate, { ...limit, isAborted, chooser });
  const found = failures.find((each) => isSameFailure(each, fingerprint))?.violation ?? null;
  if (found !== null || !error) return { kind: "ran", found, hasPassed: failures.length === 0 };
  return error instanceof RunawayError ? { kind: "unfinished" } : { kind: "broken", message: error.message };
}
