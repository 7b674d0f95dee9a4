/** The last part of `run`: prints the results, writes the requested reports, and decides the exit code. */
import { join } from "node:path";
import type { PreparedCampaign, SearchAdvice } from "../run-types.ts";
import { plugin } from "../../../plugin/registered.ts";
import { oneSeedRemark } from "../../../parse/parse-seeds.ts";
import type { PreparedRun } from "../prepare/prepare-run.ts";
import type { Saved } from "../save/save-results.ts";
import {
  findingNextLines,
  renderCampaign,
  type TerminalOptions,
} from "../../../../campaign/report/campaign/terminal.ts";
import { ownCommand } from "../../../../campaign/report/text/command-line.ts";
import type { Page } from "../../../../campaign/report/text/page.ts";
import { nextLines, SCREEN } from "../../../../campaign/report/text/screen.ts";
import { visible } from "../../../../campaign/report/text/visible.ts";
import { campaignSummary } from "../../../../campaign/report/campaign/summary.ts";
import { campaignVerdict } from "../../../../campaign/report/campaign/verdict.ts";
import { countSeeds, SEEDS_MAX } from "../../../../engine/registry/job.ts";
import { compareWith } from "../../../../campaign/search/document/baseline.ts";
import { type CliContext, printLines } from "../../../context.ts";
import type { ExitCode } from "../../../exit-code.ts";
import { scenarioWordOf } from "../../../scenario-files.ts";
import { heldNoteLines } from "../../../notes.ts";
import type { RunFlags } from "../../../routes/run.ts";
import { saveFindings } from "../save/save-findings.ts";
import { exitCodeOf } from "./verdict-exit-code.ts";
import { writeOutputs } from "./write-outputs.ts";

/** @param stdout the stream for the result of `--json` */
export async function reportResults(
  run: PreparedRun,
  saved: Saved,
  stdout: NodeJS.WriteStream,
): Promise<ExitCode> {
  const { context, flags, page } = run;
  const { process } = context;
  const { campaign, document, findingFiles, printed, advice, exitCode, outOfTime } = saved;
  const { invariantFiles } = campaign;
  const comparison = compareWith(document, run.baseline);
  const details = await plugin.reportDetails?.(document);
  const verdict = campaignVerdict(document, comparison);
  const naming = scenarioNaming(campaign, flags, process.cwd());
  const shown = { document, comparison, invariantFiles, findingFiles, printed, ...naming };
  const body = renderCampaign(shown, page, details);
  printLines(process.stdout, body);
  const fileLines = await saveFindings(context, saved.plans, flags);
  const reported = await withExplanations(run, saved);
  const report = {
    document: reported,
    comparison: reported === document ? comparison : compareWith(reported, run.baseline),
    pageFolders: flags.html || reported !== document ? [flags.reports] : [],
  };
  const index = { format: "html", file: join(flags.reports, "index.html") } as const;
  const hasIndex =
    run.campaign.diagnose !== undefined && flags.html && (await writeOutputs(context, [index], report));
  const remarks = [...oneSeedRemark(process.argv), ...(advice?.lines ?? [])];
  printClosing(context, page, printed.lineCount + body.length, [
    ...fileLines,
    ...(hasIndex ? [visible(`The report of the campaign: ${index.file}`)] : []),
    ...remarks.map((line) => page.style.notable(line)),
    campaignSummary(document, verdict, page, details),
    ...(flags.full || exitCode !== null ? [] : nextStepLines(run, shown, advice)),
  ]);
  const isWritten = await writeOutputs(context, flags.output ?? [], report);
  if (flags.json) {
    const { runResult } = await import("../../../../campaign/report/campaign/run-result.ts");
    const result = runResult(shown, [...campaign.skipped, ...saved.remarks, ...remarks], details);
    stdout.write(`${JSON.stringify(result, null, 2)}\n`);
  }
  if (outOfTime !== null) printLines(process.stderr, outOfTime);
  return exitCodeOf(verdict, { isWritten, signalCode: exitCode });
}

/**
 * Adds the explanations of the shrunk plans to the document, if a report was requested that can show them.
 */
async function withExplanations(
  { context, flags, campaign }: PreparedRun,
  { document, plans, exitCode }: Saved,
): Promise<Saved["document"]> {
  const isWanted = flags.shrink && (flags.output ?? []).length > 0;
  if (!isWanted || exitCode !== null || campaign.diagnose !== undefined) return document;
  const { explainFindings } = await import("../save/explain-findings.ts");
  const diagnoses = await explainFindings(context, plans, flags.reports);
  return diagnoses.length === 0 ? document : { ...document, diagnoses };
}

/**
 * The lines that are kept free for the first note, the seeds and the saved plans, which come before the
 * search.
 */
const OPENING_LINES = 4;

/** Prints the notes on the service for which the screen still has room, and then the closing lines. */
function printClosing(
  { process }: CliContext,
  page: Page,
  printedCount: number,
  closing: readonly string[],
): void {
  const usedCount = OPENING_LINES + printedCount + 1 + closing.join("\n").split("\n").length;
  printLines(process.stdout, [""]);
  printLines(process.stderr, heldNoteLines(SCREEN.lineCount - usedCount, page));
  printLines(process.stdout, closing);
}

function scenarioNaming({ jobs, outline = jobs }: PreparedCampaign, { full, shard }: RunFlags, cwd: string) {
  return {
    // A shard may have no seed of a scenario even if it runs to its end.
    scenarios: shard === undefined ? outline.map(({ scenario }) => scenario.name) : [],
    scenarioWord: (file: string): string => (full ? file : scenarioWordOf(file, cwd)),
  };
}

/** Suggests the next command: one about the first finding, or else the same command with a larger search. */
function nextStepLines(
  { context, flags, page }: PreparedRun,
  shown: TerminalOptions,
  advice?: SearchAdvice,
): string[] {
  const lines = findingNextLines(shown, page);
  if (lines.length > 0 || flags.shard !== undefined) return lines;
  const suggest = (text: string, words: readonly string[]): string[] =>
    nextLines(text, ownCommand(...words), page);
  function withFlag(flag: string, value: string): string[] {
    const isOld = (word = ""): boolean => word === flag || `${word}s` === flag;
    const words = context.process.argv.slice(2).flatMap((word) => word.split(/(?<=^--[\w-]+)=/));
    return [...words.filter((word, at) => !isOld(word) && !isOld(words[at - 1])), flag, value];
  }
  if (shown.document.stoppedBy === "time") {
    const budgetMs = advice?.timeBudgetMs ?? 4 * (flags.timeBudget ?? 0);
    return suggest("To search for longer:", withFlag("--time-budget", `${Math.ceil(budgetMs / 60_000)}m`));
  }
  if (advice?.nextCommands) return advice.nextCommands.flatMap((command) => suggest(...command));
  const last = flags.seeds.last + Math.max(20, 4 * countSeeds(flags.seeds));
  return last > SEEDS_MAX
    ? []
    : suggest("To try more seeds:", withFlag("--seeds", `${flags.seeds.last + 1}..${last}`));
}
