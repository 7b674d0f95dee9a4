/** Renders the unexpected failures of a campaign for the terminal, one for each cause. */
import { sumOf } from "../../../engine/kernel/collections.ts";
import { isOfPolicyFile } from "../../../engine/registry/policy-scenarios.ts";
import { type Diagnosis, ownStoryOf } from "../../search/diagnosis.ts";
import { type FindingGroup, groupFingerprints } from "../../search/finding-groups.ts";
import type { Finding } from "../../search/findings.ts";
import { renderDivergence } from "../run/divergence.ts";
import type { Page } from "../text/page.ts";
import { count, counted } from "../text/units.ts";
import { visible } from "../text/visible.ts";
import { INDENT, indented, innerPage, paragraph, wrap } from "../text/wrap.ts";
import { causeWithNotes } from "./cause-text.ts";
import { groupHeading, groupNotes, groupOthers } from "./group-text.ts";

export type ReplayCommand = (finding: Finding) => string;

/** Renders the unexpected failures in full. */
export function renderFailures(
  failures: readonly FindingGroup[],
  replayCommand: ReplayCommand,
  page: Page,
): string[] {
  const { style } = page;
  if (failures.length === 0) return [];
  const otherCount = sumOf(failures, (group) => otherCounterexamples(group).length);
  const kinds =
    otherCount === 0 ? "" : `, with ${count(failures.length + otherCount)} different counterexamples`;
  return [
    "",
    style.bad(counted(failures.length, "UNEXPECTED problem") + kinds),
    ...failures.flatMap((group) => [
      "",
      ...wrap(visible(groupHeading(group)), page.width).map(style.bad),
      ...paragraph(group.finding.summary, page),
      ...storyLines(group.finding, page),
      ...othersLines(group, page),
      ...divergenceLines(group.finding, page),
      INDENT + style.command(replayCommand(group.finding)),
      ...otherCounterexampleLines(group, replayCommand, page),
    ]),
  ];
}

/**
 * Lists the failures that violate the same guarantee as this finding, but with a different kind of counterexample. A user's new
 * policy often has several bugs that violate the same guarantee.
 */
function otherCounterexamples({ finding, findings }: FindingGroup): FindingGroup[] {
  if (finding.kind !== "violation" || !isOfPolicyFile(finding)) return [];
  return groupFingerprints(findings.filter(({ name }) => name === finding.name))
    .filter((other) => !other.findings.includes(finding))
    .sort((a, b) => b.seedCount - a.seedCount);
}

const COUNTEREXAMPLES_MAX = 8;

function otherCounterexampleLines(group: FindingGroup, replayCommand: ReplayCommand, page: Page): string[] {
  const others = otherCounterexamples(group);
  const restCount = others.length - COUNTEREXAMPLES_MAX;
  return [
    ...others
      .slice(0, COUNTEREXAMPLES_MAX)
      .flatMap(({ finding, seedCount }) => [
        ...paragraph(`Possibly another bug, in ${counted(seedCount, "seed")}: ${finding.summary}`, page),
        INDENT + page.style.command(replayCommand(finding)),
      ]),
    ...(restCount > 0 ? paragraph(`--output json=FILE has ${count(restCount)} more`, page) : []),
  ];
}

/** Renders a finding's steps, source line and cause, from its diagnosis or else from the steps that its trial recorded. */
function storyLines({ violation, diagnosis }: Finding, page: Page): string[] {
  const story = diagnosis ?? (violation?.steps === undefined ? null : ownStoryOf(violation));
  if (story === null) return [];
  return [
    ...(diagnosis === undefined ? [] : shrunkLines(diagnosis, page)),
    ...indented(story.steps.map(visible), INDENT.repeat(2)),
    ...causeWithNotes(story).flatMap((text) => paragraph(text, page)),
  ];
}

function shrunkLines({ shrunk, plan, summary, example }: Diagnosis, page: Page): string[] {
  if (shrunk === null) return [];
  const size = `${counted(shrunk.operationCount, "operation")} and ${counted(shrunk.faultCount, "fault")}`;
  const where = plan === undefined ? "" : `, in ${plan}`;
  return paragraph(`Shrunk to ${size}${where}:${summary === example ? "" : ` ${summary}`}`, page);
}

function othersLines(group: FindingGroup, { style, width }: Page): string[] {
  const others = groupOthers(group);
  return [...groupNotes(group), ...(others === null ? [] : [others])].flatMap((text) =>
    indented(wrap(visible(text), width - INDENT.length).map(style.faint), INDENT),
  );
}

function divergenceLines({ divergence }: Finding, page: Page): string[] {
  if (divergence === null) return [];
  return indented(renderDivergence(divergence, innerPage(page)), INDENT);
}
