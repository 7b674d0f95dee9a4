/**
 * Tests under injected faults, for Vitest (`cache-sim/vitest`). Importing this module adds the matcher
 * `toSatisfyInvariants`.
 */
import { expect } from "vitest";
import { registry, type Harness, registryGiven } from "../library/registry.ts";
import {
  createSimTesting as testingOf,
  type SatisfyOptions,
  type SimTesting,
} from "../../campaign/testing/sim-test.ts";

const { simTest, runPlan, toSatisfyInvariants } = testingOf(registry);
expect.extend({ toSatisfyInvariants });

export { runPlan, simTest };
export type { SimTesting } from "../../campaign/testing/sim-test.ts";
export type { SimTestOptions } from "../../campaign/testing/test-options.ts";

/** Creates the helpers for systems or invariants of your own. By default they use those of the cache. */
export function createSimTesting(own?: Harness): SimTesting {
  return testingOf(registryGiven(own));
}

declare global {
  // All versions of Vitest take their assertions from this namespace. The type parameters of its own
  // `Matchers` changed with Vitest 5.
  namespace Chai {
    interface Assertion {
      /** Fails with the certificate of each broken promise, and the command that replays it. */
      toSatisfyInvariants(options?: SatisfyOptions): void;
    }
  }
}
