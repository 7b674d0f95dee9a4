// Costs that do not depend on the machine. A change that exceeds a budget raises it, with the reason in its commit.
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { cli, emptyFolder, execute } from "../support/cli.ts";

/** By golden plan and monitors. */
const PLANS = {
  "partition-heal-abd basic": { events: 1700, allocatedKb: 15_000 },
  "partition-heal-abd all": { events: 1700, allocatedKb: 28_500 },
  "everything-quorum basic": { events: 2400, allocatedKb: 28_500 },
  "first-start-paxos basic": { events: 5250, allocatedKb: 78_000 },
};
const LOADED_KB = 3850;

/** Other versions of V8 have objects of other sizes. */
const hasKnownSizes = process.versions.node.startsWith("20.");

/** A budget that is far too high would let the next regression pass. */
function expectWithin(what: string, cost: number, budget: number) {
  expect.soft(cost, `${what} exceeds its budget`).toBeLessThanOrEqual(budget);
  expect.soft(cost, `${what} has shrunk: lower its budget`).toBeGreaterThan(0.85 * budget);
}

test("fixed plans stay within their events and allocated bytes", async () => {
  const flags = [
    "--expose-gc",
    "--no-opt",
    "--single-threaded-gc",
    "--min-semi-space-size=256",
    "--max-semi-space-size=256",
  ];
  const script = join(import.meta.dirname, "measure-plans.js");
  const { code, stdout, stderr } = await execute(process.execPath, [...flags, script, ...Object.keys(PLANS)]);
  expect(code, stderr).toBe(0);
  const costs = JSON.parse(stdout);
  for (const [name, { events, allocatedKb }] of Object.entries(PLANS)) {
    expectWithin(`events of ${name}`, costs[name].events, events);
    if (hasKnownSizes) expectWithin(`allocation of ${name}`, costs[name].allocatedKb, allocatedKb);
  }
});

test("`run` stays within the code that it may load", async () => {
  // V8's coverage names every script that was loaded.
  const coverage = emptyFolder();
  const args = ["run", "calm", "--policy", "abd", "--seed", "1", "--workers", "1"];
  const { code, stderr } = await cli(args, { cwd: emptyFolder(), env: { NODE_V8_COVERAGE: coverage } });
  expect(code, stderr).toBe(0);
  const scripts: { url: string }[] = readdirSync(coverage).flatMap(
    (file) => JSON.parse(readFileSync(join(coverage, file), "utf8")).result,
  );
  const files = new Set(scripts.map(({ url }) => url).filter((url) => url.startsWith("file:")));
  const bytes = [...files].reduce((sum, url) => sum + statSync(new URL(url)).size, 0);
  expectWithin("loaded code", Math.round(bytes / 1000), LOADED_KB);
});
