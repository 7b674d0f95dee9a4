/**
 * How many bugs the default search finds in the programs of `programs/`, and whether it accuses the correct ones. Each search is the
 * command that a user would run, in a folder without scenarios.
 */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import type { CampaignDocument } from "../../sim/campaign/document/document.ts";
import { readDefinition } from "../../sim/registry/services/service-definition.ts";
import { servicesOf } from "../../sim/registry/services/service-shape.ts";

const PROGRAMS = ["raft", "queue", "saga", "election", "read-through"];
const USAGE = `usage: npm run bench -- programs [${PROGRAMS.join("|")}]... [--seconds 60] [--runs 5000] [--first-seed 1] [--scenario NAME]...`;

interface Search {
  readonly runs: number;
  readonly cpuSeconds: number;
  readonly findings: NonNullable<CampaignDocument["findings"]>;
}

const fileOf = (program: string): string => resolve(`test/bench/programs/${program}.sim.mjs`);

function search(program: string, variant: string, words: readonly string[]): Search {
  const cwd = resolve("reports/programs", program, variant);
  const report = join(cwd, "report.json");
  rmSync(cwd, { recursive: true, force: true });
  mkdirSync(cwd, { recursive: true });
  const command = [
    process.execPath,
    resolve("bin/cache-sim.js"),
    "run",
    ...words,
    "--output",
    `json=${report}`,
  ];
  const subject = ["--system", fileOf(program), "--variant", variant, "--workers", "1"];
  // The shell counts the CPU time of all threads, and of the child processes that were waited for.
  const { stdout } = spawnSync("sh", ["-c", '"$@" >output.txt 2>&1; times', "sh", ...command, ...subject], {
    cwd,
    encoding: "utf8",
  });
  if (!existsSync(report)) throw new Error(readFileSync(join(cwd, "output.txt"), "utf8"));
  const { rows, findings = [] } = JSON.parse(readFileSync(report, "utf8")) as CampaignDocument;
  return {
    runs: rows.reduce((sum, { tally }) => sum + tally.seedCount, 0),
    cpuSeconds: [...stdout.matchAll(/(\d+)m([\d.]+)s/g)].reduce(
      (sum, [, m, s]) => sum + 60 * Number(m) + Number(s),
      0,
    ),
    findings,
  };
}

function line(variant: string, verdict: string, { runs, cpuSeconds, findings }: Search): string {
  const where = findings.map(({ name, scenario, seed }) => `${name} in ${scenario}, seed ${seed}`).join("; ");
  return `  ${variant.padEnd(24)}${verdict.padEnd(12)}${String(runs).padStart(5)} runs${cpuSeconds.toFixed(1).padStart(8)} s  ${where}`;
}

export async function programFigures(print: (line?: string) => void, args: string[]): Promise<void> {
  const text = { type: "string" } as const;
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: { seconds: text, runs: text, "first-seed": text, scenario: { ...text, multiple: true } },
  });
  const [seconds, runs, first] = [
    Number(values.seconds ?? 60),
    Number(values.runs ?? 5000),
    Number(values["first-seed"] ?? 1),
  ];
  const areWhole = [seconds, runs, first].every((number) => Number.isInteger(number) && number >= 0);
  if (!areWhole || positionals.some((name) => !PROGRAMS.includes(name))) throw new RangeError(USAGE);
  const seeds = (count: number): string[] => [
    ...(values.scenario ?? []),
    "--seeds",
    `${first}..${first + count - 1}`,
  ];
  const total = { bugs: 0, found: 0, runs: 0, alarms: 0 };

  for (const program of positionals.length > 0 ? positionals : PROGRAMS) {
    print(program);
    const { variants = {} } = servicesOf(fileOf(program), (await readDefinition(fileOf(program))).module);
    for (const bug of seconds === 0 ? [] : Object.keys(variants).filter((name) => name !== "correct")) {
      const result = search(program, bug, [
        ...seeds(1_000_000),
        "--fail-fast",
        "--time-budget",
        `${seconds}s`,
      ]);
      const isFound =
        result.cpuSeconds <= seconds && result.findings.some(({ kind }) => kind === "violation");
      total.bugs++;
      if (isFound) total.found++;
      print(line(bug, isFound ? "found" : "missed", result));
    }
    if (runs === 0) continue;
    // One seed shows how many scenarios there are.
    const one = search(program, "correct", seeds(1));
    const result = one.runs >= runs ? one : search(program, "correct", seeds(Math.ceil(runs / one.runs)));
    total.runs += result.runs;
    total.alarms += result.findings.reduce((sum, { seedCount }) => sum + seedCount, 0);
    print(line("correct", result.findings.length === 0 ? "clean" : "FALSE ALARM", result));
  }
  print();
  if (seconds > 0) print(`Found ${total.found} of ${total.bugs} bugs within ${seconds} s of CPU time each`);
  if (runs > 0) print(`${total.alarms} false alarms in ${total.runs} runs`);
  print("Reports and plans are in reports/programs/");
  if (total.alarms > 0) process.exitCode = 1;
}
