/** What the built-in checks of programs have found in a campaign: each defect once, with the command that shows its source line. */
import type { CampaignDocument, ListedWarning } from "../../search/document/document.ts";
import { subjectName } from "../../../engine/contract/subject.ts";
import { replayCommand, strategyFlag } from "../text/command-line.ts";
import type { Page } from "../text/page.ts";
import { counted } from "../text/units.ts";
import { visible } from "../text/visible.ts";
import { indented, wrap } from "../text/wrap.ts";
import { diagnosisOf } from "../../search/diagnosis.ts";

const SHOWN_MAX = 10;

export function listedWarnings({
  rows,
  diagnoses,
}: Pick<CampaignDocument, "rows" | "diagnoses">): ListedWarning[] {
  const listed = new Map<string, ListedWarning>();
  for (const row of rows) {
    const { scenario, policy, file, strategy, tally } = row;
    for (const { name, shape, seed, seedCount, example: summary } of tally.warnings ?? []) {
      const identity = JSON.stringify([policy, name, shape]);
      const replay = replayCommand(file, row, seed, strategyFlag(strategy));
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

/** A hanging call may have many kinds, so the terminal shows one warning of each check and variant. */
export function renderCheckWarnings(document: CampaignDocument, { width, style }: Page): string[] {
  const all = listedWarnings(document);
  const shown = all
    .filter((each) => each === all.find(({ name, policy }) => name === each.name && policy === each.policy))
    .slice(0, SHOWN_MAX);
  const hidden = all.length - shown.length;
  return [
    ...shown.flatMap((warning) => [
      "",
      style.notable(visible(warningTitle(warning))),
      ...indented([...wrap(visible(warning.summary), width - 2), style.command(warning.replay)], "  "),
    ]),
    ...(hidden === 0
      ? []
      : ["", style.faint(`… and ${counted(hidden, "more warning")}: see --output markdown=-`)]),
  ];
}
