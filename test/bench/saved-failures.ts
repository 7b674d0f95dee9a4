/**
 * Whether a saved failure outlives an edit. Shrinks each bug of `protocols/`, and then asks the regression and
 * `verify` about three harmless edits and about the real fix. `--reuse` keeps the regressions that are in `reports/edits/`.
 *
 *     npm run bench -- edits [--reuse] [BUG]...
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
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

const FOLDER = "./reports/edits";
const EDITS = ["timeouts", "random-draw", "message"];

/** Each bug with the scenario, seed and invariant of the finding of `bench -- protocols`. If that seed passes, later ones are tried. */
const FINDINGS = [
  ["curp", "witness-responds-early", "protocol-crashes", 1, "linearizable"],
  ["curp", "small-superquorum", "protocol-terms", 1, "linearizable"],
  ["curp", "reads-unsynced", "protocol-crashes", 10, "linearizable"],
  ["curp", "replay-trims-sessions", "protocol-laggards", 28, "linearizable"],
  ["curp", "ignores-witness-term", "protocol-failovers", 109, "linearizable"],
  ["vr", "longest-log-wins", "protocol-failovers", 1, "commits-agree"],
  ["vr", "acknowledges-gap", "protocol-failovers", 5, "commits-agree"],
  ["vr", "client-table-omits-uncommitted", "protocol-failovers", 10, "linearizable"],
  ["vr", "truncates-before-transfer", "protocol-laggards", 6, "commits-agree"],
  ["vr", "recovers-from-backup", "protocol-laggards", 2, "commits-agree"],
] as const;
type Finding = (typeof FINDINGS)[number];

/** @param version `original`, `fixed`, or the name of an edit */
function loadVersion([protocol, bug, scenario]: Finding, version: string): ReturnType<typeof loadJob> {
  const policy = `${FOLDER}/${bug}.${version}.mjs`;
  const created = version === "fixed" ? "createPolicy()" : `createPolicy("${bug}")`;
  const lines = [
    `import { createPolicy } from "../../test/bench/protocols/${protocol}.mjs";`,
    'import { edits } from "../../test/bench/protocols/edits.mjs";',
    `export const policy = ${EDITS.includes(version) ? `edits["${version}"](${created})` : created};`,
  ];
  writeFileSync(policy, `${lines.join("\n")}\n`);
  return loadJob(`scenarios/${scenario}.yaml`, { policy }, process);
}

async function findRegression(finding: Finding): Promise<RegressionPlan> {
  const [, bug, scenario, firstSeed, invariant] = finding;
  const { job, registry } = await loadVersion(finding, "original");
  for (let seed: number = firstSeed; seed < firstSeed + 1000; seed++) {
    const shrunk = await shrink(planOf(registry, job, seed), {
      registry,
      isMeant: (violation) => violation.invariant === invariant && violation.endedBy === undefined,
    });
    if (shrunk.kind === "shrunk") return toRegression(shrunk, "passes", bug);
  }
  throw new Error(`${scenario} no longer finds ${bug}: take its finding from npm run bench -- protocols`);
}

export async function savedFailureFigures(
  print: (line?: string) => void,
  words: readonly string[],
): Promise<void> {
  mkdirSync(FOLDER, { recursive: true });
  const bugs = words.filter((word) => word !== "--reuse");
  const findings = FINDINGS.filter(([, bug]) => bugs.length === 0 || bugs.includes(bug));
  if (findings.length < bugs.length)
    throw new RangeError(`expected bugs among: ${FINDINGS.map(([, bug]) => bug).join(", ")}`);
  const counts = { repaired: 0, failing: 0, accepted: 0 };
  for (const finding of findings) {
    const file = `${FOLDER}/${finding[1]}.json`;
    if (!words.includes("--reuse") || !existsSync(file))
      writeFileSync(file, planText(await findRegression(finding)));
    const saved = JSON.parse(readFileSync(file, "utf8")) as RegressionPlan;
    print(`${finding[1]}: ${saved.operations.length} operations, ${saved.faults.length} faults`);
    for (const version of [...EDITS, "fixed"]) {
      const { job, registry } = await loadVersion(finding, version);
      const plan = { ...saved, policy: job.policy };
      const regression = await replayRegression(plan, registry);
      const task = { kind: "verify", plan, others: [], runsMax: 40, original: job } as const;
      const { verdict } = (await verify(task, registry)).verification;
      print(
        `  ${version.padEnd(13)}verify: ${verdict.padEnd(13)}regression: ${regression.summary.split(":")[0]}`,
      );
      if (version === "fixed") counts.accepted += Number(verdict === "repaired" && regression.isAsExpected);
      else {
        counts.repaired += Number(verdict === "repaired");
        counts.failing += Number(regression.violation !== null);
      }
    }
  }
  const editCount = findings.length * EDITS.length;
  print(`harmless edits that verify calls repaired: ${counts.repaired} of ${editCount}`);
  print(`harmless edits whose regression still fails: ${counts.failing} of ${editCount}`);
  print(`real fixes that verify and the regression accept: ${counts.accepted} of ${findings.length}`);
}
