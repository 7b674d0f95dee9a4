/** Tests under injected faults, for the test runner of Node.js (`cache-sim/node-test`). */
import { test } from "node:test";
import { compileFunction } from "node:vm";
import { registry } from "../library/registry.ts";
import type { ScenarioGiven } from "../../campaign/testing/scenario-of.ts";
import { checkScenario } from "../../campaign/testing/check-scenario.ts";
import { keptFolder } from "../../campaign/search/plan-store.ts";
import { readTestOptions, type SimTestOptions } from "../../campaign/testing/test-options.ts";
import { failureAtCallerOf } from "../../campaign/testing/test-place.ts";

export type { SimTestOptions } from "../../campaign/testing/test-options.ts";

/**
 * A test that runs a scenario with many seeds, and fails with the first that breaks a promise.
 *
 * @param scenario a file, the name of one in `scenarios/`, or a scenario, loaded or written as in a file
 */
export function simTest(name: string, scenario: ScenarioGiven, given?: SimTestOptions): void {
  const { timeoutMs, ...options } = readTestOptions(given);
  const errorOf = failureAtCallerOf(simTest);
  void testAtCaller()(name, { timeout: timeoutMs }, async (context) => {
    // Since Node 20.16; the types are those of the first 20.
    const { filePath = process.argv[1] ?? "tests" } = context as { readonly filePath?: string };
    const folder = keptFolder(filePath, name);
    const failure = await checkScenario(registry, folder, scenario, options);
    if (failure !== null) throw errorOf(failure);
  });
}

/** Node.js places a test at the code that calls `test`, and has no option for that. So this call gets the position of the user's. */
function testAtCaller(): typeof test {
  const caller = callerOfSimTest();
  const filename = caller?.getFileName();
  if (caller === undefined || !filename) return test;
  const call = compileFunction("test(...args)", ["test", "args"], {
    filename,
    lineOffset: (caller.getLineNumber() ?? 1) - 1,
    columnOffset: (caller.getColumnNumber() ?? 1) - 1,
  });
  return ((...args: unknown[]) => call(test, args)) as typeof test;
}

/** Before source maps, which the runner applies itself. */
function callerOfSimTest(): NodeJS.CallSite | undefined {
  // oxlint-disable-next-line typescript/unbound-method -- It is only put back.
  const { prepareStackTrace } = Error;
  const holder: { stack?: NodeJS.CallSite[] } = {};
  Error.prepareStackTrace = (_error, sites) => sites;
  try {
    Error.captureStackTrace(holder, simTest);
    return holder.stack?.[0];
  } finally {
    Error.prepareStackTrace = prepareStackTrace;
  }
}
