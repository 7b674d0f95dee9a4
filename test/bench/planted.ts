/**
 * Hunts each bug of the bug bank as a nightly job would meet it: in all scenarios, seed after seed, with the default monitors.
 * `cache-sim bugs` knows the scenario of each. The sample `2/3` has the bugs whose id leaves 2 when divided by 3.
 *
 *     npm run bench -- planted [SECONDS] [FIRST_SEED] [SAMPLE]
 */
import { readdirSync } from "node:fs";
import { bugs, invariants } from "../../scenarios/bugs/index.ts";
import type { Bug } from "../../sim/cache/bugs/bug.ts";
import { judge, planOfBug } from "../../sim/cache/bugs/hunt.ts";
import { scenario as scenarioNamed } from "./end-to-end.ts";

const scenarios = readdirSync("scenarios").flatMap((file) =>
  file.endsWith(".yaml") ? [scenarioNamed(file.slice(0, -".yaml".length))] : [],
);

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000_000;
}

/** What broke, and where. Null if the time was up first. */
async function search(bug: Bug, firstSeed: number, untilSeconds: number): Promise<string | null> {
  const isOver = (): boolean => cpuSeconds() > untilSeconds;
  for (let seed = firstSeed; ; seed++) {
    for (const scenario of scenarios) {
      const options = { bug, scenario, invariants };
      const plan = planOfBug(options, seed);
      // A bug may keep a run from ending.
      const judged = await judge(plan, bug.planted, options, isOver).catch((error: unknown) => {
        if (!isOver()) throw error;
        return null;
      });
      if (judged === null || isOver()) return null;
      const { broken } = judged;
      if (broken.length === 0) continue;
      const { broken: anyway } = await judge(plan, bug.sound, options);
      const own = broken.filter((invariant) => !anyway.includes(invariant));
      if (own.length > 0) return `${own.join(", ")} in ${scenario.name}, seed ${seed}`;
    }
  }
}

export async function plantedFigures(
  print: (line?: string) => void,
  [seconds = "60", first = "1001", sample = "0/1"]: readonly string[],
): Promise<void> {
  const times: number[] = [];
  const [remainder, divisor] = sample.split("/").map(Number);
  const sampled = bugs.filter(({ id }) => id % (divisor ?? NaN) === remainder);
  if (sampled.length === 0) throw new RangeError(`the sample "${sample}" has no bugs: write it like 2/3`);
  const startedSeconds = cpuSeconds();
  for (const bug of sampled) {
    const fromSeconds = cpuSeconds();
    const found = await search(bug, Number(first), fromSeconds + Number(seconds));
    const took = cpuSeconds() - fromSeconds;
    if (found !== null) times.push(took);
    print(`  ${bug.name.padEnd(32)}${took.toFixed(1).padStart(6)} s  ${found ?? "missed"}`);
  }
  const median = times.sort((a, b) => a - b)[times.length >> 1];
  print(
    `\nFound ${times.length} of ${sampled.length} bugs within ${seconds} s of CPU time each; the median is ${median?.toFixed(1)} s, and the total with misses ${(cpuSeconds() - startedSeconds).toFixed(1)} s`,
  );
}
