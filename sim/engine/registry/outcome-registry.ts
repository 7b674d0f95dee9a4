/** Remembers the system and invariants of each outcome, which is plain data. They decide whether its violations are failures. */
import type { RunRecord } from "../contract/invariant.ts";
import type { Outcome } from "../run/outcome.ts";
import type { RunOptions } from "../run/run-options.ts";
import type { Registry } from "./registry.ts";

type Subject = Pick<RunOptions, "system" | "invariants">;

/** Keyed by the record, which a shallow copy of the outcome shares. */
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
