import { findingCommand } from "../../campaign/report/campaign/cases.ts";
import { renderLongReport } from "../../campaign/report/campaign/long-report.ts";
import { renderIntro } from "../../campaign/report/campaign/short/intro.ts";
import { renderShortReport } from "../../campaign/report/campaign/short/short-report.ts";
import { commandLine, subjectFlags } from "../../campaign/report/text/command-line.ts";
import type { Page } from "../../campaign/report/text/page.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { isSubjectFile } from "../../engine/contract/subject-file.ts";
import { findSubject, type Registry, promisesAlways } from "../../engine/registry/registry.ts";
import type { SeedRange } from "../../engine/registry/job.ts";
import type { CampaignRow } from "../../campaign/search/ledger.ts";
import { expectedViolations, type Finding, rowFindings } from "../../campaign/search/findings.ts";
import { type BaselineComparison, groupCompared } from "../../campaign/search/document/baseline.ts";
import type { CampaignDocument } from "../../campaign/search/document/document.ts";
import { RANDOM_SEEDS } from "../parse/parse-seeds.ts";
import type { FileJob } from "./campaign-jobs.ts";
import type { RunFlags } from "./run-command.ts";
import type { FindingPlans } from "./save-findings.ts";

/** Everything that a campaign prints, except its last lines. */
export interface CampaignText {
  /** Printed before the first run. */
  readonly intro: readonly string[];
  readonly result: (result: CampaignResult) => readonly string[];
  /** A summary for new users, which omits what went well. */
  readonly isShort: boolean;
}

export interface CampaignResult {
  readonly document: CampaignDocument;
  readonly comparison: BaselineComparison;
  readonly plans: FindingPlans;
}

export interface CampaignTextOptions {
  readonly jobs: readonly FileJob[];
  readonly registry: Registry;
  readonly flags: RunFlags;
  readonly slice: SeedRange | null;
  readonly invariantFiles: readonly string[];
  /** The words after `cache-sim`. */
  readonly words: readonly string[];
}

/** The findings, then a row for each scenario and policy. */
export function tableText({ flags, slice, invariantFiles }: CampaignTextOptions, page: Page): CampaignText {
  return {
    isShort: false,
    intro: [page.style.faint(seedsText(flags, slice))],
    result({ document, comparison, plans }) {
      const commandOf = (finding: Finding): string =>
        findingCommand(finding, plans.fileOf(finding), invariantFiles);
      return renderLongReport({ document, comparison, commandOf, isFull: flags.full }, page);
    },
  };
}

/** A summary that fits on one screen. */
export function shortText(options: CampaignTextOptions, page: Page): CampaignText {
  const { jobs, registry, flags, slice, invariantFiles } = options;
  const systems = jobs.map(({ policy }) => findSubject(registry.systems, policy)?.system);
  const [subject = "", ...others] = new Set(systems.map((system) => system?.name));
  return {
    isShort: true,
    intro: renderIntro(
      {
        jobs,
        subject: others.length === 0 && subject !== "cache" ? subject : "A cache",
        isServices: systems.every((system) => system?.machines !== undefined),
        seeds: seedsText(flags, slice),
        promisesOf: ({ policy, scenario }) =>
          promisesAlways(registry.systems, policy, scenario.cluster.replication),
      },
      page,
    ),
    result({ document, comparison, plans }) {
      const command = (finding: Finding, flags: readonly string[] = []): string =>
        findingCommand(finding, plans.fileOf(finding), invariantFiles, flags);
      return renderShortReport(
        {
          document,
          comparison,
          planOf: plans.planOf,
          storyOf: (name) => jobs.find(({ scenario }) => scenario.name === name)?.scenario.story ?? "",
          commandOf: (finding) => command(finding),
          pageCommandOf: (finding) => command(finding, ["--open"]),
          next: nextSteps(options, comparison, plans),
        },
        page,
      );
    },
  };
}

/** Names the first failure of a row, for a user who would otherwise wait for the end of a long campaign. */
export function earlyFailure(
  { jobs, registry, flags, invariantFiles }: CampaignTextOptions,
  row: CampaignRow,
): string[] {
  const failure = rowFindings(row, expectedViolations(registry, flags.strict)).find(
    ({ isExpected }) => !isExpected,
  );
  if (failure === undefined) return [];
  const file = jobs.find(({ scenario }) => scenario.name === row.scenario)?.file ?? row.scenario;
  return [`${visible(failure.name)} failed: ${findingCommand(failure, file, invariantFiles)}`];
}

/** Printed first, so that a campaign of random seeds can be repeated even if it is interrupted. */
function seedsText({ shard, seeds }: RunFlags, slice: SeedRange | null): string {
  if (shard === undefined) return rangeText(seeds);
  const own = slice === null ? "no seed" : rangeText(slice);
  return `shard ${shard.index}/${shard.count} of ${rangeText(seeds)}: ${own}`;
}

function rangeText({ first, last }: SeedRange): string {
  return first === last ? `seed ${first}` : `seeds ${first}..${last}`;
}

/** Commands to run next; each works as pasted. */
function nextSteps(
  { jobs, flags, words }: CampaignTextOptions,
  comparison: BaselineComparison,
  { fileOf }: FindingPlans,
): [command: string, what: string][] {
  const npx = (...given: readonly string[]): string => commandLine(["npx", "cache-sim", ...given]);
  const toMend = groupCompared(comparison).news.find(({ finding }) => finding.kind === "violation")?.finding;
  const hasCache = jobs.every(({ policy }) => !isSubjectFile(policy));
  return [
    ...(toMend === undefined
      ? []
      : [
          [npx(...shrinkWords(toMend, fileOf(toMend))), "reduce the failure to its cause"] as [
            string,
            string,
          ],
        ]),
    [fullCommand(words, flags.seeds), "show every row and every violation"],
    ...(hasCache
      ? [[npx("init", "policy", "my-policy"), "write your own policy, and break it"] as [string, string]]
      : []),
    [npx("--help"), "list all commands"],
  ];
}

function shrinkWords(finding: Finding, file: string): string[] {
  const { seed, name } = finding;
  return ["shrink", file, ...subjectFlags(finding), "--seed", String(seed), "--invariant", name];
}

/** The given command with `--full`, and with the seeds that `random:N` chose. */
function fullCommand(words: readonly string[], { first, last }: SeedRange): string {
  const same = words.map((word) => word.replace(RANDOM_SEEDS, `$1${first}..${last}`));
  return commandLine(["npx", "cache-sim", ...same, "--full"]);
}
