/** Reports the warnings from the built-in checks on programs. Each distinct warning is listed once, with its replay command. */
import { type CampaignDocument, isSurveyCut, type ListedWarning } from "../../search/document/document.ts";
import { subjectName } from "../../../engine/contract/subject.ts";
import { commandLine, replayCommand, overrideFlags, subjectFlags } from "../text/command-line.ts";
import type { Page } from "../text/page.ts";
import { counted } from "../text/units.ts";
import { visible } from "../text/visible.ts";
import { INDENT, paragraph } from "../text/wrap.ts";
import { diagnosisOf } from "../../search/diagnosis.ts";
import { SERVER_NONDETERMINISM } from "../../search/tally.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import { causeWithNotes } from "./cause-text.ts";

const SHOWN_MAX = 10;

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
        ? commandLine(["npx", "cache-sim", "run", scenario, ...subjectFlags(row)])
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
 * Orders the warnings so that the first one for each combination of check and policy comes before the rest, since one hanging
 * call can cause many warnings.
 */
export function shownWarnings(document: CampaignDocument): ListedWarning[] {
  const alike = groupBy(listedWarnings(document), ({ name, policy }) => `${name} ${policy}`);
  const lists = [...alike.values()];
  return [...lists.map(([first]) => first), ...lists.flatMap((list) => list.slice(1))];
}

/** A warning's summary, followed by the example and cause from its diagnosis, if it has one. */
function sentencesOf({ summary, diagnosis }: ListedWarning): string[] {
  if (diagnosis === undefined) return [summary];
  const example = diagnosis.summary === summary ? [] : [`For example: ${diagnosis.summary}`];
  return [summary, ...example, ...causeWithNotes(diagnosis)];
}

export function renderCheckWarnings(document: CampaignDocument, page: Page): string[] {
  const { style } = page;
  const all = shownWarnings(document);
  const hidden = Math.max(0, all.length - SHOWN_MAX);
  return [
    ...all
      .slice(0, SHOWN_MAX)
      .flatMap((warning) => [
        "",
        style.notable(visible(warningTitle(warning))),
        ...sentencesOf(warning).flatMap((text) => paragraph(text, page)),
        INDENT + style.command(warning.replay),
      ]),
    ...(hidden === 0
      ? []
      : ["", style.faint(`… and ${counted(hidden, "more warning")}: see --output markdown=-`)]),
  ];
}
