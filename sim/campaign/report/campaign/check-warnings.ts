/**
 * Reports the warnings from the built-in checks on programs. Each distinct warning is listed once, with its
 * replay command.
 */
import {
  type CampaignDocument,
  documentFindings,
  isSurveyCut,
  type ListedWarning,
} from "../../search/document/document.ts";
import { subjectName } from "../../../engine/contract/subject.ts";
import { replayCommand, overrideFlags, subjectFlags, ownCommand } from "../text/command-line.ts";
import type { Page } from "../text/page.ts";
import { counted } from "../text/units.ts";
import { visible } from "../text/visible.ts";
import { INDENT, paragraph, wrap } from "../text/wrap.ts";
import { diagnosisOf } from "../../search/diagnosis.ts";
import { SERVER_NONDETERMINISM } from "../../search/tally.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import { cutParagraph, meaningLines, searchTitle, storyLines, withoutIds } from "../calls/finding-text.ts";

const SHOWN_MAX = { full: 10, brief: 3, besideFailures: 2 };

export function listedWarnings({
  rows,
  diagnoses,
}: Pick<CampaignDocument, "rows" | "diagnoses">): ListedWarning[] {
  const listed = new Map<string, ListedWarning>();
  for (const row of rows) {
    const { scenario, policy, file, tally } = row;
    for (const { name, shape, seed, seedCount, example: summary } of tally.warnings ?? []) {
      const identity = JSON.stringify([policy, name, shape]);
      const twice = name === SERVER_NONDETERMINISM ? ["--twice"] : [];
      const replay = isSurveyCut(row)
        ? ownCommand("run", scenario, ...subjectFlags(row))
        : replayCommand(file, row, seed, [...overrideFlags(row), ...twice]);
      const first = listed.get(identity) ?? { name, policy, summary, seedCount: 0, scenario, seed, replay };
      listed.set(identity, { ...first, seedCount: first.seedCount + seedCount });
    }
  }
  return [...listed.values()].map((warning) => {
    const diagnosis = diagnosisOf(diagnoses, warning);
    return diagnosis === undefined ? warning : { ...warning, diagnosis };
  });
}

export const warningTitle = ({ name, policy, seedCount }: ListedWarning): string =>
  `Warning: ${name} under ${subjectName(policy)}, in ${counted(seedCount, "run")}`;

/**
 * Orders the warnings so that the first one for each combination of check and policy comes before the rest,
 * since one hanging call can cause many warnings.
 */
export function shownWarnings(document: CampaignDocument): ListedWarning[] {
  const alike = groupBy(listedWarnings(document), ({ name, policy }) => `${name} ${policy}`);
  const lists = [...alike.values()];
  return [...lists.map(([first]) => first), ...lists.flatMap((list) => list.slice(1))];
}

function warningLines(warning: ListedWarning, page: Page, earlier: readonly ListedWarning[]): string[] {
  const { name, policy, summary, diagnosis, replay } = warning;
  const { style, isBrief = false } = page;
  const title = isBrief && diagnosis !== undefined ? searchTitle(name, diagnosis) : null;
  const example = isBrief ? summary : (diagnosis?.summary ?? summary);
  const notes = earlier.flatMap((each) => each.diagnosis?.notes ?? []);
  const heading = title === null ? warningTitle(warning) : `Warning: ${title}, in ${subjectName(policy)}`;
  return [
    "",
    ...wrap(visible(heading), page.width).map(style.notable),
    ...(earlier.some((each) => each.name === name) ? [] : meaningLines(name, page)),
    ...paragraph(title === null ? summary : withoutIds(summary), page),
    ...(example === summary ? [] : paragraph(`For example: ${example}`, page)),
    ...(diagnosis === undefined ? [] : storyLines(name, { ...diagnosis, steps: [] }, page, "further", notes)),
    INDENT + style.command(replay),
  ];
}

/** Beside failures, the default output has room only for the summaries of the first warnings. */
export function renderCheckWarnings(document: CampaignDocument, page: Page): string[] {
  const { style, isBrief = false } = page;
  const all = shownWarnings(document);
  const isBesideFailures = isBrief && documentFindings(document).some(({ isExpected }) => !isExpected);
  const shown = all.slice(0, SHOWN_MAX[isBesideFailures ? "besideFailures" : isBrief ? "brief" : "full"]);
  const hidden = counted(all.length - shown.length, "more warning");
  const more = isBrief ? `--full shows ${hidden}.` : `… and ${hidden}: see --output markdown=-`;
  const lines = shown.flatMap((warning, at) =>
    isBesideFailures
      ? cutParagraph(`Warning (${warning.name}): ${warning.summary}`, 2, page).map((line) => line.trimStart())
      : warningLines(warning, page, shown.slice(0, at)),
  );
  const rest = all.length === shown.length ? [] : [style.faint(more)];
  if (isBesideFailures && all.length > 0) return ["", ...lines.map(style.notable), ...rest];
  return rest.length === 0 ? lines : [...lines, "", ...rest];
}
