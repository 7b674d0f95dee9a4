/**
 * Searches for each bug of `multi-paxos` as `cache-sim hunt --policy multi-paxos` would: in all scenarios, by their weights.
 * All hunts share this thread, so only the first one pays for warming up the code.
 *
 *     npm run bench -- consensus [SECONDS] [FIRST_SEED] [BUG]...
 */
import { invariants } from "../../scenarios/bugs/index.ts";
import { multiPaxosBugs } from "../../scenarios/bugs/multi-paxos.ts";
import type { Bug } from "../../sim/cache/bugs/bug.ts";
import { expectedViolations, rowFindings } from "../../sim/campaign/search/findings.ts";
import { createHunt } from "../../sim/campaign/search/hunt.ts";
import { tuneV8 } from "../../sim/cli/tune-v8.ts";
import type { Job } from "../../sim/engine/registry/job.ts";
import { loadedScenario, scenarioNames } from "../support/scenario-files.ts";

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000_000;
}

async function search(bug: Bug, jobs: readonly Job[], firstSeed: number, seconds: number): Promise<string> {
  const started = cpuSeconds();
  const isExpected = expectedViolations({ systems: [bug.planted], invariants }, false);
  const hunt = createHunt({
    jobs,
    isStrict: false,
    isExpected,
    shard: { index: 1, count: 1 },
    firstSeed,
    earlier: null,
  });
  await hunt.round({
    workers: 0,
    systemsModule: new URL(`bank-system.js?${bug.name}`, import.meta.url),
    mustEnd: () => cpuSeconds() - started > seconds,
  });
  const found = hunt
    .report()
    .rows.flatMap((row) => rowFindings(row, isExpected))
    .filter((finding) => !finding.isExpected);
  const text = found.map(({ name, scenario }) => `${name} in ${scenario}`).join(", ");
  return `${(cpuSeconds() - started).toFixed(1).padStart(6)} s  ${hunt.seedCount} runs  ${text || "missed"}`;
}

export async function consensusFigures(
  print: (line?: string) => void,
  [seconds = "60", firstSeed = "1", ...selected]: readonly string[],
): Promise<void> {
  tuneV8();
  const names = multiPaxosBugs.map(({ name }) => name);
  const jobs = scenarioNames.map((name) => ({ scenario: loadedScenario(name), policy: "multi-paxos" }));
  for (const name of selected.length > 0 ? selected : names) {
    const bug = multiPaxosBugs.find((each) => each.name === name);
    if (bug === undefined) throw new RangeError(`there is no bug "${name}": use one of ${names.join(", ")}`);
    print(`  ${name.padEnd(28)}${await search(bug, jobs, Number(firstSeed), Number(seconds))}`);
  }
}
