import type { Invariant } from "../../engine/contract/invariant.ts";
import type { System } from "../../engine/contract/system.ts";

/** A defect that the simulator must find. It is planted in a system that is correct without it. */
export interface Bug {
  readonly id: number;
  /** In kebab case. */
  readonly name: string;
  /** One sentence that says what is wrong. */
  readonly defect: string;
  /** What must happen for the defect to show. */
  readonly schedule: string;
  /** The policy that has the defect. Without it, the policy keeps its promises. */
  readonly base: string;
  /** The scenario that exposes the defect: a file in `scenarios/`, without `.yaml`. */
  readonly scenario: string;
  /** The invariants that may break first. */
  readonly expected: readonly string[];
  readonly planted: System;
  /** The same system without the defect. */
  readonly sound: System;
}

/** The exports of a module with a bug bank. */
export interface BugBank {
  readonly bugs: readonly Bug[];
  /** The invariants of cache-sim, and further ones that a defect needs. */
  readonly invariants: readonly Invariant[];
}

/** Stands in place of an invariant if the run ends because the code used the real world. */
export const DETERMINISM = "determinism";

/**
 * Loads a module that exports `bugs` and `invariants`.
 *
 * @throws TypeError if it exports anything else
 */
export async function loadBank(module: URL | string): Promise<BugBank> {
  const { bugs, invariants } = (await import(String(module))) as Partial<BugBank>;
  if (!Array.isArray(bugs) || !Array.isArray(invariants)) {
    throw new TypeError(
      `${String(module)} is not a bug bank: it must export the lists "bugs" and "invariants"`,
    );
  }
  return { bugs, invariants };
}
