/**
 * Remembers which system and invariants produced each run's outcome, since the outcome itself is plain data.
 * They are needed to decide whether its violations are failures.
 */
import type { RunRecord } from "../contract/invariant.ts";
import type { Outcome } from "../run/outcome.ts";
import type { RunOptions } from "../run/run-options.ts";
import type { Registry } from "./registry.ts";

type Subject = Pick<RunOptions, "system" | "invariants">;

/**
 * The system and invariants of each run. The key is the run's record rather than its outcome, because shallow
 * copies of an outcome share the record.
 */
const subjects = new WeakMap<RunRecord, Subject>();

export function noteSubject(outcome: Outcome, { system, invariants }: Subject): Outcome {
  subjects.set(outcome.record, { system, invariants });
  return outcome;
}

/** Extends a registry with the system and the invariants of a run. */
export function registryOf({ record }: Outcome, registry: Registry): Registry {
  const subject = subjects.get(record);
  if (subject === undefined) return registry;
  return {
    ...registry,
    systems: [subject.system, ...registry.systems],
    invariants: [...subject.invariants, ...registry.invariants],
  };
}
