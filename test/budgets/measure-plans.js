// Prints what golden plans cost, as JSON. `budgets.slow.test.ts` starts it without the optimizing compiler,
// whose work depends on timing, and with a young generation that holds a whole run.
import { readFileSync } from "node:fs";
import { getHeapStatistics } from "node:v8";
import { run } from "../../dist/bundle/sim.js";

const usedKb = () => Math.round(getHeapStatistics().used_heap_size / 1000);
const WARM_UP_RUNS = 3;
const LATER_RUNS = 4;

/** Returns no part of the outcome, which refers to the whole run. */
async function eventsOf(plan) {
  return (await run(plan)).statistics.eventCount;
}

const costs = {};
for (const name of process.argv.slice(2)) {
  const [file, monitors] = name.split(" ");
  const text = readFileSync(new URL(`../determinism/plans/${file}.plan.json`, import.meta.url), "utf8");
  const plan = { ...JSON.parse(text), monitors };
  for (let left = WARM_UP_RUNS; left > 0; left--) await eventsOf(plan);
  globalThis.gc();
  const beforeKb = usedKb();
  const events = await eventsOf(plan);
  const allocatedKb = usedKb() - beforeKb;
  // If an object of the old generation refers to a run, the collector has to copy the whole run.
  for (let left = LATER_RUNS; left > 0; left--) await eventsOf(plan);
  globalThis.gc({ type: "minor" });
  costs[name] = { events, allocatedKb, survivingKb: (usedKb() - beforeKb) / (1 + LATER_RUNS) };
}
console.log(JSON.stringify(costs));
