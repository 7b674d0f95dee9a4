import { testedLines } from "./tested-lines.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import { type BaselineComparison, groupCompared } from "../../search/document/baseline.ts";
import { subjectName } from "../../../engine/contract/subject.ts";
import type { CampaignDocument } from "../../search/document/document.ts";
import type { FindingGroup } from "../../search/finding-groups.ts";
import type { Finding } from "../../search/findings.ts";
import { otherCounterexamples, otherCounterexampleText } from "./failures.ts";
import { visible } from "../text/visible.ts";
import { findingCommand, scenarioFileOf, shrunkText, type CaseStory, storyOf } from "./cases.ts";
import { causeSentences } from "./cause-text.ts";
import { changeSections, testNote } from "./comparison.ts";
import { coverageColumns, coverageOf } from "./coverage.ts";
import { expectationColumns, expectationRows } from "./expectations.ts";
import { groupOthers, groupNotes, groupSeeds, groupTitle, summaryText } from "./group-text.ts";
import { keptPlanCommand, keptPlanTitle } from "./kept-plans.ts";
import { campaignVerdict, leftLines, verdictSentence } from "./verdict.ts";
import { evidenceTexts } from "./evidence.ts";
import { droppedFaultTexts } from "./dropped-faults.ts";
import { campaignWarnings } from "./warnings.ts";
import { listedWarnings, warningTitle } from "./check-warnings.ts";
import type { ReportDetails } from "./report-details.ts";
import { escapeMarkdown, fenced } from "../text/markdown-text.ts";
import { INDENT, indented } from "../text/wrap.ts";
import { RESULT_COLUMNS, resultRows } from "./result-columns.ts";
import { jobColumns, markdownTable } from "./table-formats.ts";
import { ownCommand } from "../text/command-line.ts";

/**
 * GitHub drops a step's whole summary if it exceeds 1 MiB, including what the step's other commands wrote.
 */
const BYTES_MAX = 1_000_000;
const LISTED_MAX = 50;
const ROWS_MAX = 1000;
/** The maximum length of each text about a finding, in characters. */
const TEXT_MAX = 10_000;

/**
 * Renders the verdict, new problems and results table for a pull request, shortened to fit GitHub's size
 * limit.
 */
export function markdownSummary(
  document: CampaignDocument,
  comparison: BaselineComparison,
  details?: ReportDetails,
): string {
  for (let divisor = 1; ; divisor *= 2) {
    const text = summaryOf(document, comparison, divisor, details);
    if (Buffer.byteLength(text) <= BYTES_MAX || divisor > ROWS_MAX) return text;
  }
}

interface ItemDetails {
  readonly seeds?: string;
  readonly others?: string | null;
  readonly notes?: readonly string[];
  readonly story?: CaseStory | null;
}

/** @param divisor the factor by which to reduce the limits on list length, row count and text length */
function summaryOf(
  document: CampaignDocument,
  comparison: BaselineComparison,
  divisor: number,
  details?: ReportDetails,
): string {
  const listedMax = Math.ceil(LISTED_MAX / divisor);
  const rowsMax = Math.ceil(ROWS_MAX / divisor);
  const textMax = Math.ceil(TEXT_MAX / divisor);
  const { news, known, vanished } = groupCompared(comparison);
  const list = <Each>(heading: string, all: readonly Each[], itemOf: (each: Each) => string[]): string[] =>
    all.length === 0
      ? []
      : [`### ${heading}`, "", ...all.slice(0, listedMax).flatMap(itemOf), ...andMore(all.length, listedMax)];
  const paragraphs = (texts: readonly string[]): string[] =>
    texts.flatMap((text) => [`  ${escapeMarkdown(shortened(text, textMax))}`, ""]);
  const storyLines = (story: CaseStory): string[] => {
    const steps = shortened(story.steps.map(visible).join("\n"), textMax);
    const diff = shortened((story.edit?.diff ?? []).map(visible).join("\n"), textMax);
    return [
      ...paragraphs(story.edit === undefined ? [] : [story.edit.text]),
      ...(diff === "" ? [] : [...indented(fenced(diff, "diff"), INDENT), ""]),
      ...paragraphs(shrunkText(story)),
      ...(steps === "" ? [] : [...indented(fenced(steps, "text"), INDENT), ""]),
      ...paragraphs([...causeSentences(story), ...story.notes]),
    ];
  };
  const item = (
    name: string,
    summary: string,
    command: string,
    { seeds = "", others, notes = [], story }: ItemDetails = {},
  ) => [
    `- **${escapeMarkdown(name)}**${seeds}  `,
    `  ${escapeMarkdown(shortened(summary, textMax))}${others ? "  " : ""}`,
    ...(others ? [`  ${escapeMarkdown(others)}`] : []),
    "",
    ...paragraphs(notes),
    ...(story ? storyLines(story) : []),
    ...commandLines(command),
  ];
  const groupItem = (group: FindingGroup): string[] => {
    const { finding } = group;
    const commandOf = (each: Finding): string => findingCommand(each, scenarioFileOf(document, each));
    const others = otherCounterexamples(group);
    return [
      ...item(groupTitle(group), summaryText(finding), commandOf(finding), {
        seeds: ` (${escapeMarkdown(groupSeeds(group))})`,
        others: groupOthers(group),
        notes: groupNotes(group),
        story: storyOf(finding),
      }),
      ...shrunkPlanLines(finding),
      ...others
        .slice(0, listedMax)
        .flatMap((other) => [
          ...paragraphs([otherCounterexampleText(other, summaryText(other.finding))]),
          ...commandLines(commandOf(other.finding)),
        ]),
      ...andMore(others.length, listedMax),
    ];
  };
  const verdict = campaignVerdict(document, comparison);
  return [
    `## cache-sim: ${verdictSentence(verdict, document)}`,
    "",
    ...leftLines(verdict).flatMap((line) => [escapeMarkdown(shortened(line, textMax)), ""]),
    ...list("Kept plans with an unexpected result", document.keptPlans, (plan) =>
      item(keptPlanTitle(plan), plan.summary, keptPlanCommand(plan)),
    ),
    ...list(comparison.decidingBudgetMs === undefined ? "New" : "Undecided", news, groupItem),
    ...changeSections(comparison).flatMap((section) =>
      list(section.title, section.items, (text) => [`- ${escapeMarkdown(shortened(text, textMax))}`, ""]),
    ),
    ...list("Known", known, groupItem),
    ...testNote(comparison).flatMap((note) => [note, ""]),
    ...list("No longer found", vanished, (group) => [`- ${escapeMarkdown(groupTitle(group))}`, ""]),
    ...list("Warnings", listedWarnings(document), (warning) =>
      item(warningTitle(warning), warning.summary, warning.replay, { story: warning.diagnosis ?? null }),
    ),
    ...[
      ...campaignWarnings(document.rows),
      ...droppedFaultTexts(document.rows),
      ...evidenceTexts(document.rows),
    ]
      .slice(0, listedMax)
      .flatMap((text) => [`> ${escapeMarkdown(text)}`, ""]),
    ...(details?.markdownTables(document.rows, listedMax) ?? []),
    ...resultsTable(document, rowsMax),
    ...andMore(document.rows.length, rowsMax),
    "",
    ...gateTable(document, rowsMax),
    ...coverageTable(document, listedMax),
    ...testedLines(document.rows, details)
      .slice(0, listedMax)
      .flatMap((line) => [escapeMarkdown(line), ""]),
  ].join("\n");
}

function shrunkPlanLines({ diagnosis }: Finding): string[] {
  if (!diagnosis?.shrunk || diagnosis.plan === undefined) return [];
  const page = diagnosis.page === undefined ? "" : ` and its page, ${diagnosis.page}`;
  return [
    INDENT + escapeMarkdown(`The reports have the shrunk plan${page}. To replay it:`),
    "",
    ...commandLines(ownCommand("replay", diagnosis.plan)),
  ];
}

const commandLines = (command: string): string[] => [...indented(fenced(command, "sh"), INDENT), ""];

function resultsTable(document: CampaignDocument, rowsMax: number): string[] {
  const { seeds, virtualTime, operations, verdict, unguaranteed } = RESULT_COLUMNS;
  const columns = [...jobColumns(document.rows), seeds, virtualTime, operations, verdict, unguaranteed];
  return markdownTable(columns, resultRows(document).slice(0, rowsMax));
}

function coverageTable({ rows, campaign }: CampaignDocument, listedMax: number): string[] {
  const coverage = coverageOf(rows, campaign.seeds).slice(0, listedMax);
  if (coverage.length === 0) return [];
  return [
    "<details><summary>Coverage</summary>",
    "",
    ...markdownTable(coverageColumns(coverage, "new in the last tenth of the seeds"), coverage),
    "",
    ...coverage.flatMap(({ policy, kinds }) =>
      kinds.flatMap(({ title, missed }) =>
        missed.length === 0
          ? []
          : [
              `- never under ${escapeMarkdown(subjectName(policy))}, ${title}: ${missed.map(escapeMarkdown).join(", ")}`,
            ],
      ),
    ),
    "",
    "</details>",
    "",
  ];
}

function gateTable({ rows, campaign }: CampaignDocument, rowsMax: number): string[] {
  const expectations = expectationRows(rows, campaign.shard === null);
  if (expectations.length === 0) return [];
  return [
    ...markdownTable(expectationColumns(rows, { bound: "expected" }), expectations.slice(0, rowsMax)),
    ...andMore(expectations.length, rowsMax),
    "",
  ];
}

function andMore(count: number, shown: number): string[] {
  return count > shown ? ["", `and ${count - shown} more; see the JSON or HTML report`, ""] : [];
}
