/**
 * Fault injection tests for Vitest (`cache-sim/vitest`). Importing this module adds the matcher
 * `toSatisfyInvariants`.
 */
import { expect } from "vitest";
import { warnOfOtherVersion } from "../library/version-warning.ts";
import { registry, type Harness, registryGiven } from "../library/registry.ts";
import {
  createSimTesting as testingOf,
  type SatisfyOptions,
  type SimTesting,
} from "../../campaign/testing/sim-test.ts";

warnOfOtherVersion();

const { simTest, runPlan, toSatisfyInvariants } = testingOf(registry);
expect.extend({ toSatisfyInvariants });

export { runPlan, simTest };
export type { SimTesting } from "../../campaign/testing/sim-test.ts";
export type { SimTestOptions } from "../../campaign/testing/test-options.ts";

/**
 * Creates the test helpers for your own systems or invariants. By default they use the cache and its
 * invariants.
 */
export function createSimTesting(own?: Harness): SimTesting {
  return testingOf(registryGiven(own));
}

declare global {
  // Extend Chai's namespace, which all Vitest versions use. Vitest's own `Matchers` interface changed its
  // type parameters in version 5.
  namespace Chai {
    interface Assertion {
      /** Fails with a counterexample for each violated guarantee, and the command that replays the run. */
      toSatisfyInvariants(options?: SatisfyOptions): void;
    }
  }
}
