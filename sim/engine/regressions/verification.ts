/**
 * Shared types for verifying that a code change has fixed a bug. Replaying the saved failing plan is not enough, because the fix
 * changes the calls at which the plan injects its faults.
 */
import { type Violation, warningsOf } from "../contract/invariant.ts";
import type { Plan } from "../contract/plan.ts";
import type { Job } from "../registry/job.ts";
import { optionsFor, type Registry } from "../registry/registry.ts";
import type { Outcome } from "../run/outcome.ts";
import { run } from "../run/run.ts";
import type { RunOptions } from "../run/run-options.ts";
import { fingerprintOf } from "../shrink/signature.ts";
import { savedInvariantOf } from "./gaps.ts";

export interface VerifyOptions {
  readonly registry: Registry;
  /** Returns false for a violation that the system under test is allowed to have. */
  readonly isFailure: (violation: Violation, plan: Plan) => boolean;
  /** The system's other findings, by id. A violation that only repeats one of them does not count against this finding. */
  readonly others: ReadonlyMap<string, Plan>;
  /** The maximum number of runs. It does not apply to plans with `trials`. */
  readonly runsMax: number;
  /** The scenario in which the failure was found, or the reason why it cannot be searched. Null if the plan has none. */
  readonly original: Job | string | null;
}

export type Verification = {
  readonly tried: readonly string[];
  readonly notes: readonly string[];
} & Conclusion;

export type Conclusion =
  | {
      readonly verdict: "still-fails";
      readonly plan: Plan;
      readonly violation: Violation;
      readonly shape: readonly string[];
    }
  /** The bug is fixed. `plan` is the one to save as a regression test, because its faults still trigger in the changed code. */
  | { readonly verdict: "repaired"; readonly plan: Plan }
  | { readonly verdict: "not-tested"; readonly reason: string };

/** Runs the plans of one verification, and collects the notes for its report. */
export class VerificationRuns {
  readonly tried: string[] = [];
  readonly notes = new Set<string>();
  readonly options: VerifyOptions;
  readonly saved: Plan;

  constructor(saved: Plan, options: VerifyOptions) {
    this.saved = saved;
    this.options = options;
  }

  run(plan: Plan, afterPair?: RunOptions["afterPair"]): Promise<Outcome> {
    return run(plan, { ...optionsFor(this.options.registry, plan), warns: true, afterPair });
  }

  /**
   * The failures of a run, starting with violations of the invariant that is being verified. Those count even if the system's
   * configuration downgrades them to warnings.
   */
  failuresIn({ plan, violations, record }: Outcome): Violation[] {
    const isOwn = ({ invariant, endedBy }: Violation): boolean =>
      invariant === savedInvariantOf(this.saved) && endedBy === undefined;
    const warnings = warningsOf(record);
    for (const warning of warnings) if (!isOwn(warning)) this.notes.add(`Warning: ${warning.summary}`);
    return [
      ...[...violations, ...warnings].filter(isOwn),
      ...violations.filter((each) => !isOwn(each) && this.options.isFailure(each, plan)),
    ];
  }

  /** @param plan the plan as it was passed to `run`, before any adaptation */
  failed(plan: Plan, violation: Violation, { record }: Outcome): Conclusion {
    const { shape } = fingerprintOf(plan.policy, violation, record.history);
    return { verdict: "still-fails", plan, violation, shape };
  }
}
