import type { Invariant } from "../../engine/contract/invariant.ts";
import type { System } from "../../engine/contract/system.ts";

/** A planted bug that the simulator must find. The system is correct without it. */
export interface Bug {
  readonly id: number;
  /** The bug's name, in kebab case. */
  readonly name: string;
  /** One sentence that says what is wrong. */
  readonly defect: string;
  /** Describes the events that must happen to expose the bug. */
  readonly schedule: string;
  /** The policy in which the bug is planted. Without the bug, this policy meets its guarantees. */
  readonly base: string;
  /** The scenario that exposes the defect: a file in `scenarios/`, without `.yaml`. */
  readonly scenario: string;
  /** The invariants that are expected to detect the bug. */
  readonly expected: readonly string[];
  readonly planted: System;
  /** The same system without the defect. */
  readonly sound: System;
}

/** The exports of a bug bank, which is a module of planted bugs. */
export interface BugBank {
  readonly bugs: readonly Bug[];
  /** The built-in invariants, plus any extra ones that the bank's bugs need. */
  readonly invariants: readonly Invariant[];
}

/**
 * Reported in place of an invariant name when a run aborts because the code used real time, randomness or
 * I/O.
 */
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
