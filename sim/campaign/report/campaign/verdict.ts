import { countCases } from "../../../engine/contract/account.ts";
import { shareText } from "../text/account-text.ts";
import { listedAccounts } from "./accounts.ts";
import { sourceReports } from "./source-gaps.ts";
import { listed, shortList } from "../../../engine/check/wording.ts";
import { groupBy, sumOf } from "../../../engine/kernel/collections.ts";
import { type BaselineComparison, groupCompared } from "../../search/document/baseline.ts";
import type { CampaignDocument } from "../../search/document/document.ts";
import type { CampaignReport } from "../../search/ledger.ts";
import { hasResult, runCountOf, trialNames } from "../../trials/trial-tally.ts";
import { counted, span } from "../text/units.ts";
import { visible } from "../text/visible.ts";

const NAMES_MAX = 4;
const STOPPED = {
  signal: "interrupted",
  time: "stopped by its time budget",
  failures: "stopped by --max-failures or --fail-fast",
} as const;

/** Whether the campaign's time budget ran out before anything was tested. */
export const isOutOfTime = ({ stoppedBy, rows }: Pick<CampaignReport, "stoppedBy" | "rows">): boolean =>
  stoppedBy === "time" && !rows.some(({ tally }) => hasResult(tally));

/** The opening of a passing verdict, such as "30 of 31 routes not tested; ". Empty if no case is left. */
export function casesLeftText(rows: CampaignReport["rows"]): string {
  const shares = [...groupBy(listedAccounts(rows), ({ noun }) => noun)].flatMap(([noun, same]) => {
    const cases = same.flatMap((each) => each.cases);
    const leftCount = countCases(cases, "not tested");
    return leftCount === 0 ? [] : shareText({ noun, cases }, leftCount);
  });
  return shares.length === 0 ? "" : `${listed(shares)} not tested; `;
}

/**
 * The caveat appended to a passing verdict: the kinds of bug that a backend such as PGlite cannot reveal, and
 * what the searches could not observe or reach.
 */
export function hiddenKindsText(rows: CampaignReport["rows"]): string {
  const kinds = new Set(rows.flatMap(({ tally }) => tally.tested?.hiddenKinds ?? []));
  const about = (list: Parameters<typeof trialNames>[1], text: (names: string) => string): string[] => {
    const names = trialNames(rows, list);
    return names.length === 0 ? [] : [text(shortList(names, NAMES_MAX))];
  };
  const sourceGaps = sourceReports(rows).flatMap(({ gaps }) => gaps);
  const placesOf = (wanted: "threshold" | "caught"): string[] =>
    sourceGaps.flatMap(({ kind, file, line }) => (kind === wanted ? `${file}:${line}` : []));
  const [thresholds, caught] = [placesOf("threshold"), placesOf("caught")];
  const limits = [
    ...(kinds.size === 0 ? [] : [`unable to find ${[...kinds].join(" or ")}`]),
    ...about("uncaptured", (data) => `unable to see changes to ${data}`),
    ...about("untestedLimits", (routes) => `no limit was reached or tested for ${routes}`),
    ...about("unreached", (lines) => `the writes at ${lines} never ran`),
    ...(caught.length === 0 ? [] : [`a programming error was caught at ${shortList(caught, NAMES_MAX)}`]),
    ...(thresholds.length === 0
      ? []
      : [`no run reached the limit at ${shortList([...new Set(thresholds)], NAMES_MAX)}`]),
  ];
  return limits.length === 0 ? "" : `, but ${visible(limits.join(", and "))}`;
}

/**
 * The part of a verdict that counts the distinct warnings, such as ", 2 warnings". Empty if there are none.
 */
export function warningsText(rows: CampaignReport["rows"]): string {
  const warnings = rows.flatMap(({ policy, tally }) =>
    (tally.warnings ?? []).map(({ name, shape }) => JSON.stringify([policy, name, shape])),
  );
  return warnings.length === 0 ? "" : `, ${counted(new Set(warnings).size, "warning")}`;
}

/** The campaign's verdict as one plain-text sentence. */
export function verdictText(document: CampaignDocument, comparison: BaselineComparison): string {
  const { rows, keptPlans, stoppedBy } = document;
  const { news, known } = groupCompared(comparison);
  const problems = news.length + keptPlans.length;
  const runs = sumOf(rows, ({ tally }) => runCountOf(tally));
  const virtualUs = sumOf(rows, ({ tally }) => tally.virtualUs);
  const old = known.length > 0 ? `, ${known.length} known` : "";
  const verdict =
    problems > 0
      ? (undecidedText(problems, comparison.decidingBudgetMs) ??
        `FAILED, ${counted(problems, "new problem")}`)
      : isOutOfTime(document)
        ? "NOTHING TESTED"
        : stoppedBy === "signal"
          ? "INCOMPLETE"
          : `${casesLeftText(rows)}nothing unexpected${hiddenKindsText(rows)}`;
  const why = missingText(document) ?? (stoppedBy === null ? null : STOPPED[stoppedBy]);
  const partial = why === null ? "" : ` (partial: ${why})`;
  const droppedCount = comparison.dropped.filter(({ kind }) => kind === "guarantee").length;
  const dropped = droppedCount === 0 ? "" : `, ${counted(droppedCount, "guarantee")} dropped`;
  return `${verdict}${old}${dropped}${warningsText(rows)}${partial}; ${counted(runs, "run")}, ${span(virtualUs / 1000)} of virtual time`;
}

/**
 * The verdict of a comparison with the base commit that ran out of time. Returns null for any other campaign.
 */
export function undecidedText(problemCount: number, decidingBudgetMs: number | undefined): string | null {
  if (decidingBudgetMs === undefined) return null;
  const advice = `--time-budget ${Math.ceil(decidingBudgetMs / 60_000)}m should decide`;
  return `UNDECIDED, ${counted(problemCount, "problem")} may be new (${advice})`;
}

/** Describes the shards that are missing from a merged report. Returns null if it has them all. */
export function missingText({ missingShards = [] }: CampaignDocument): string | null {
  if (missingShards.length === 0) return null;
  return `no report of ${missingShards.length === 1 ? "shard" : "shards"} ${rangesText(missingShards)}`;
}

/** Formats sorted numbers as ranges, such as "2, 5..8". */
function rangesText(numbers: readonly number[]): string {
  const starts = numbers.filter((number, at) => numbers[at - 1] !== number - 1);
  const ends = numbers.filter((number, at) => numbers[at + 1] !== number + 1);
  return starts.map((start, at) => (start === ends[at] ? start : `${start}..${ends[at]}`)).join(", ");
}

/**
 * Whether the campaign fails the build, because it has a new problem or a saved plan with an unexpected
 * result.
 */
export function isFailure({ keptPlans }: CampaignDocument, { news }: BaselineComparison): boolean {
  return news.length > 0 || keptPlans.length > 0;
}
