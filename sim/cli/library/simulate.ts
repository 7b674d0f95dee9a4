import { runInThisContext } from "node:vm";
import { runScript } from "../../campaign/script/run-script.ts";
import { setUpScript, type SimulateOptions } from "../../cache/script/script-setup.ts";
import type { Script } from "../../cache/script/sim.ts";
import { isSubstituting } from "../../engine/kernel/guard.ts";
import { registry } from "./registry.ts";
import { warnOnce } from "../../campaign/testing/warn-once.ts";

/**
 * Runs a fault test that is written as ordinary code, once for each seed, on a simulated cluster that has booted. Virtual time advances
 * whenever the script waits. Its calls are checked against the guarantees of the policy. A failing seed runs a second time, for the report.
 *
 * @throws SimulationFailure for the first seed that fails
 * @throws RangeError for invalid options
 */
export async function simulate(options: SimulateOptions, script: Script): Promise<void> {
  if (runInThisContext("globalThis") !== globalThis) {
    throw new Error(
      "simulate() cannot run in a sandbox that replaces the globals of Node.js, as Jest does. " +
        'Run this file with node:test, or with Vitest and its default pool. In Jest, simTest from "cache-sim/jest" runs scenarios.',
    );
  }
  if (typeof script !== "function")
    throw new RangeError(
      "simulate: expected options and a script, as in simulate({ nodes: 3 }, async (sim) => { ... })",
    );
  if (isSubstituting()) throw new Error("simulate() cannot be called from inside another script");
  const setup = await setUpScript(registry, options);
  for (const note of setup.notes) warnOnce(`simulate(): ${note}.`);
  const unchecked = new Set<string>();
  await runScript(setup, script, unchecked);
  const { onUnchecked = (calls) => warnOnce(`simulate() did not check ${calls}.`) } = setup.options;
  for (const calls of unchecked) onUnchecked(calls);
}
