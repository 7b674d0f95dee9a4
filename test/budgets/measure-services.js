// Prints what plans of services cost, one after the other, as JSON. `budgets.slow.test.ts` starts it as it
// does `measure-plans.js`. V8's coverage counts the calls of functions, so the simulator needs no counters of
// its own.
import { readFileSync } from "node:fs";
import { Session } from "node:inspector/promises";
import { getHeapStatistics } from "node:v8";

/** The function that does each kind of work. */
const FUNCTIONS = {
  boots: "startInstance",
  decodedCalls: "exchangeOf",
  secretSearches: "findSecrets",
  stacks: "framesAbove",
  compiledModules: "compileScoped",
};

// A start that an earlier process has kept on disk would be missing from the counts.
process.env.CACHE_SIM_CACHE = "off";

const session = new Session();
session.connect();
await session.post("Profiler.enable");
await session.post("Profiler.startPreciseCoverage", { callCount: true });
const library = await import("../../dist/bundle/sim.js");
const usedKb = () => Math.round(getHeapStatistics().used_heap_size / 1000);

/** Since it was last asked. */
async function countWork() {
  const { result } = await session.post("Profiler.takePreciseCoverage");
  const all = result.flatMap(({ functions }) => functions);
  const callsOf = (name) =>
    all.reduce((sum, each) => sum + (each.functionName === name ? each.ranges[0].count : 0), 0);
  return Object.fromEntries(Object.entries(FUNCTIONS).map(([work, name]) => [work, callsOf(name)]));
}

async function measure(how, plan) {
  await countWork();
  globalThis.gc();
  const beforeKb = usedKb();
  const result = await library[how](plan);
  const allocatedKb = usedKb() - beforeKb;
  return { events: (result.outcome ?? result).statistics.eventCount, allocatedKb, ...(await countWork()) };
}

const costs = {};
for (const name of process.argv.slice(2)) {
  const [file, how] = name.split(" ");
  costs[name] = await measure(
    how,
    JSON.parse(readFileSync(new URL(`../${file}.plan.json`, import.meta.url), "utf8")),
  );
}
console.log(JSON.stringify(costs));
