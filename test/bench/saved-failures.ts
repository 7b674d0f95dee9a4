/**
 * Whether a saved failure outlives an edit. Shrinks the default search's finding for each bug of
 * `protocols/`, and then asks the regression and `verify` about three harmless edits and about the real fix.
 * `--reuse` keeps the regressions that are in `reports/edits/`.
 *
 *     npm run bench -- edits [--reuse] [BUG | EDIT | fixed]...
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { reasonOf } from "../../sim/engine/registry/expected-violations.ts";
import { verify } from "../../sim/cli/commands/verify-task.ts";
import { loadJob } from "../../sim/cli/load-replayable.ts";
import { planText } from "../../sim/engine/plan/plan-text.ts";
import { planOf } from "../../sim/engine/registry/registry.ts";
import {
  type RegressionPlan,
  replayRegression,
  toRegression,
} from "../../sim/engine/regressions/regressions.ts";
import { shrink } from "../../sim/engine/shrink/shrink.ts";
import { cacheSim, EDITS, type PlantedBug, plantedBugs } from "./protocol-bugs.ts";

const FOLDER = "./reports/edits";
const VERSIONS = [...EDITS, "fixed"];
const SEARCH_CPU_MS = 60_000;

/** @param version `original`, `fixed`, or the name of an edit */
function writePolicy({ protocol, name }: PlantedBug, version: string): string {
  const file = `${FOLDER}/${name}.${version}.mjs`;
  const created = version === "fixed" ? "createPolicy()" : `createPolicy("${name}")`;
  const lines = [
    `import { createPolicy } from "../../test/bench/protocols/${protocol}.mjs";`,
    'import { edits } from "../../test/bench/protocols/edits.mjs";',
    `export const policy = ${EDITS.includes(version) ? `edits["${version}"](${created})` : created};`,
  ];
  writeFileSync(file, `${lines.join("\n")}\n`);
  return file;
}

/** Shrinks the failure that the default search suggests shrinking. */
async function findRegression(bug: PlantedBug): Promise<RegressionPlan> {
  const policy = writePolicy(bug, "original");
  const flags = ["--time-budget", "1h", "--fail-fast", "--workers", "1", "--reports", FOLDER];
  const { text } = await cacheSim(["run", "--policy", policy, ...flags], SEARCH_CPU_MS);
  const [, scenario, seed, invariant] =
    / shrink (\S+) .*--seed (\d+)(?: --invariant (\S+))?/.exec(text) ?? [];
  if (scenario === undefined) throw new Error(`the default search did not find ${bug.name}:\n${text}`);
  const { job, registry } = await loadJob(scenario, { policy }, process);
  const plan = planOf(registry, job, Number(seed));
  const shrunk = await shrink(plan, {
    registry,
    isMeant: (violation) => invariant === undefined || violation.invariant === invariant,
    preferred: (violation) => reasonOf(registry, plan, false)(violation) === null,
  });
  if (shrunk.kind !== "shrunk") throw new Error(`cannot shrink ${bug.name}: ${shrunk.kind}`);
  return toRegression(shrunk, "passes", bug.name);
}

/** Returns the result, and the CPU time that this process needed for it. */
async function timed<T>(work: () => Promise<T>): Promise<[T, string]> {
  const start = process.cpuUsage();
  const result = await work();
  const { user, system } = process.cpuUsage(start);
  return [result, `${((user + system) / 1e6).toFixed(1)} s`];
}

export async function savedFailureFigures(
  print: (line?: string) => void,
  words: readonly string[],
): Promise<void> {
  mkdirSync(FOLDER, { recursive: true });
  const bugs = await plantedBugs(words.filter((word) => word !== "--reuse" && !VERSIONS.includes(word)));
  const named = VERSIONS.filter((version) => words.includes(version));
  const versions = named.length > 0 ? named : VERSIONS;
  const counts = { repaired: 0, failing: 0, accepted: 0 };
  for (const bug of bugs) {
    const file = `${FOLDER}/${bug.name}.json`;
    if (!words.includes("--reuse") || !existsSync(file)) {
      const [found, time] = await timed(() => findRegression(bug));
      writeFileSync(file, planText(found));
      print(`${bug.name}: shrunk seed ${found.seed} of ${found.scenario} in ${time}`);
    }
    const saved = JSON.parse(readFileSync(file, "utf8")) as RegressionPlan;
    print(`${bug.name}: ${saved.operations.length} operations, ${saved.faults.length} faults`);
    for (const version of versions) {
      const { job, registry } = await loadJob(
        `scenarios/${saved.scenario}.yaml`,
        { policy: writePolicy(bug, version) },
        process,
      );
      const plan = { ...saved, policy: job.policy };
      const [regression, replayTime] = await timed(() => replayRegression(plan, registry));
      const task = { kind: "verify", plan, others: [], runsMax: 40, original: job } as const;
      const [{ verification }, verifyTime] = await timed(() => verify(task, registry));
      const { verdict } = verification;
      print(
        `  ${version.padEnd(13)}verify: ${verdict}, ${verifyTime}; regression: ${regression.summary.split(":")[0]}, ${replayTime}`,
      );
      if (version === "fixed") counts.accepted += Number(verdict === "repaired" && regression.isAsExpected);
      else {
        counts.repaired += Number(verdict === "repaired");
        counts.failing += Number(regression.violation !== null);
      }
    }
  }
  const editCount = bugs.length * versions.filter((version) => version !== "fixed").length;
  print(`harmless edits that verify calls repaired: ${counts.repaired} of ${editCount}`);
  print(`harmless edits whose regression still fails: ${counts.failing} of ${editCount}`);
  if (versions.includes("fixed"))
    print(`real fixes that verify and the regression accept: ${counts.accepted} of ${bugs.length}`);
}
