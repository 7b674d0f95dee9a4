import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";
import { bugsDocument } from "../../cache/bugs/bugs-json.ts";
import { createBugsTable, renderBugsSummary } from "../../cache/bugs/bugs-table.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { readScenario } from "../../engine/plan/load/load-file.ts";
import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import { didYouMean } from "../../engine/text/suggest.ts";
import { type Bug, type BugBank, loadBank } from "../../cache/bugs/bug.ts";
import { huntAll } from "../../cache/bugs/hunt-all.ts";
import { startHunters } from "../../cache/bugs/hunter-pool.ts";
import { isFound, tallyHunts } from "../../cache/bugs/tally-hunts.ts";
import { namesOf } from "../../engine/registry/registry.ts";
import { builtModule, packageFile } from "../../engine/files/package-files.ts";
import { type CliContext, pageFor, printLines, toAction } from "../context.ts";
import { EXIT, type ExitCode } from "../exit-code.ts";
import { beginProgress } from "../interrupt.ts";
import type { BugsFlags } from "../routes/bugs.ts";
import { scenarioFiles } from "../scenario-files.ts";
import { loadedOrThrow, UsageError } from "../usage-error.ts";
import { matchesWildcard } from "../../engine/text/wildcard.ts";

/** Searches for each planted bug in the bug bank, and prints how many seeds it took to find. */
async function huntBugs(context: CliContext, flags: BugsFlags): Promise<ExitCode> {
  const { process } = context;
  const { stdout } = process;
  const bank = await loadBank(builtModule("bugs"));
  const bugs = chosen(bank.bugs, flags.bug ?? []);
  const fileOf = scenarioFinder(flags.scenario, process.cwd());
  const scenarios = new Map(bugs.map((bug) => [bug, readFor(bug, bank, fileOf(bug))]));
  const strategies = [...new Set(flags.strategy)];
  const page = pageFor(stdout, process.env);
  const table = createBugsTable(bugs, strategies, page);
  const hunters = startHunters(builtModule("bugs"), flags.workers ?? availableParallelism());
  const work = beginProgress(context);
  const print = (lines: readonly string[]): void => {
    work.clear();
    if (!flags.json) printLines(stdout, lines);
  };
  try {
    print(table.header());
    let rows = 0;
    const reports = await huntAll({
      bugs,
      scenarioOf: (bug) => scenarios.get(bug) as Scenario,
      strategies: strategies.length === 0 ? undefined : strategies,
      ranges: flags.ranges,
      seedsMax: flags.maxSeeds,
      hunters,
      signal: work.signal,
      onBug(report) {
        rows++;
        print(table.row(report));
      },
      onHunt: (done, total) => work.show(`${done} of ${total} hunts`),
    });
    const isComplete = work.exitCode === null;
    for (const report of reports.slice(rows)) if (report.hunts.length > 0) print(table.row(report));
    if (flags.json) {
      work.clear();
      stdout.write(`${JSON.stringify(bugsDocument(reports, isComplete), null, 2)}\n`);
    } else print(["", ...renderBugsSummary(reports, isComplete, page)]);
    return work.exitCode ?? (reports.map(tallyHunts).every(isFound) ? EXIT.ok : EXIT.violation);
  } finally {
    work.release();
    await hunters.close();
  }
}

function chosen(bugs: readonly Bug[], words: readonly string[]): readonly Bug[] {
  const names = bugs.map(({ name }) => name);
  const unknown = words.find((word) => !bugs.some((bug) => isMeant(bug, word)));
  if (unknown !== undefined) {
    const all = bugs.map(({ id, name }) => `  ${String(id).padStart(3)}  ${name}`);
    throw new UsageError([
      visible(`--bug "${unknown}": there is no such bug${didYouMean(unknown, names)}. There are:`),
      ...all.map(visible),
    ]);
  }
  return words.length === 0 ? bugs : bugs.filter((bug) => words.some((word) => isMeant(bug, word)));
}

/** Whether a command-line argument selects the bug, by number or by name. In a name, `*` matches any text. */
function isMeant({ id, name }: Bug, word: string): boolean {
  return /^\d+$/.test(word) ? Number(word) === id : matchesWildcard(word, name);
}

/** @param word a scenario to use for all bugs, instead of each bug's own */
function scenarioFinder(word: string | undefined, cwd: string): (bug: Bug) => string {
  if (word === undefined) return ({ scenario }) => fileURLToPath(packageFile(`scenarios/${scenario}.yaml`));
  const [file, ...others] = scenarioFiles([word], cwd);
  if (file === undefined || others.length > 0) {
    throw new UsageError(`--scenario "${word}": expected one scenario, got ${others.length + 1}`);
  }
  return () => file;
}

function readFor({ sound }: Bug, { invariants }: BugBank, file: string): Scenario {
  return loadedOrThrow(readScenario(file, namesOf({ systems: [sound], invariants })));
}

export default toAction(huntBugs);
