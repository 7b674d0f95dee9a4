/** Tests under injected faults, for the test runner of Node.js (`cache-sim/node-test`). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { registry } from "../library/registry.ts";
import type { ScenarioGiven } from "../../campaign/testing/scenario-of.ts";
import { checkScenario } from "../../campaign/testing/check-scenario.ts";
import { keptFolder } from "../../campaign/search/plan-store.ts";
import { readTestOptions, type SimTestOptions } from "../../campaign/testing/test-options.ts";

export type { SimTestOptions } from "../../campaign/testing/test-options.ts";

/**
 * A test that runs a scenario with many seeds, and fails with the first that breaks a promise.
 *
 * @param scenario a file, the name of one in `scenarios/`, or a scenario, loaded or written as in a file
 */
export function simTest(name: string, scenario: ScenarioGiven, given?: SimTestOptions): void {
  const { timeoutMs, ...options } = readTestOptions(given);
  void test(name, { timeout: timeoutMs }, async (context) => {
    // Since Node 20.16; the types are those of the first 20.
    const { filePath = process.argv[1] ?? "tests" } = context as { readonly filePath?: string };
    const folder = keptFolder(filePath, name);
    const failure = await checkScenario(registry, folder, scenario, options);
    if (failure !== null) assert.fail(failure);
  });
}
