/** Says whether a change has repaired a finding. A repair changes the calls that the saved plan aimed at, so its plan alone cannot. */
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
  /** False for a violation that the subject may have. */
  readonly isFailure: (violation: Violation, plan: Plan) => boolean;
  /** The other findings of the subject, by id. What only repeats one of them is left to it. */
  readonly others: ReadonlyMap<string, Plan>;
  /** For a plan without trials. */
  readonly runsMax: number;
  /** The scenario in which the failure was found, or the reason why it cannot be searched. Null if the plan has none. */
  readonly original: Job | string | null;
}

export type Verification = {
  /** One phrase for each kind of attempt. */
  readonly tried: readonly string[];
  /** Warnings, and what was left out. */
  readonly notes: readonly string[];
} & Conclusion;

export type Conclusion =
  | {
      readonly verdict: "still-fails";
      readonly plan: Plan;
      readonly violation: Violation;
      readonly shape: readonly string[];
    }
  /** The plan is the one to keep: its faults hit the code as it is now. */
  | { readonly verdict: "repaired"; readonly plan: Plan }
  | { readonly verdict: "not-tested"; readonly reason: string };

/** Runs the plans of one verification, and collects what there is to say of them. */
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

  /** Those of the finding's own invariant come first. It fails even if the machine file only warns of it. */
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

  /** @param plan as it was given to the run */
  failed(plan: Plan, violation: Violation, { record }: Outcome): Conclusion {
    const { shape } = fingerprintOf(plan.policy, violation, record.history);
    return { verdict: "still-fails", plan, violation, shape };
  }
}
