/** Failures and warnings as a pull request shows them: each once, at a line of the repository. */
import { createHash } from "node:crypto";
import { isSubjectFile, systemFileOf } from "../../../engine/contract/subject-file.ts";
import { namelessText } from "../../../engine/shrink/signature.ts";
import { type BaselineComparison, groupCompared } from "../../search/document/baseline.ts";
import type { CampaignDocument, ListedWarning } from "../../search/document/document.ts";
import type { FindingGroup } from "../../search/finding-groups.ts";
import { findingCommand, scenarioFileOf, storyOf, storyText, type Story } from "./cases.ts";
import { listedWarnings, warningTitle } from "./check-warnings.ts";
import { groupNotes, groupSeeds, groupTitle } from "./group-text.ts";
import { keptPlanCommand, keptPlanTitle } from "./kept-plans.ts";

/** The files of the user's repository. */
export interface Checkout {
  /** From the path in a command to that from the root, with `/`. Null for a file that is not the repository's. */
  pathOf(file: string): string | null;
  /** @param path from the root */
  lineLength(path: string, line: number): number;
}

export interface Place {
  /** From the root of the repository. */
  readonly path: string;
  readonly line: number;
}

export interface PlacedFinding {
  /** The same in every campaign that finds it. */
  readonly id: string;
  /** The invariant, the warning, or the kind of problem. */
  readonly rule: string;
  readonly severity: "failure" | "warning";
  /** Whether the baseline has it too. */
  readonly isKnown: boolean;
  readonly title: string;
  /** The summary comes first. */
  readonly text: string;
  readonly story: Story | null;
  readonly command: string;
  readonly place: Place;
}

/** What fails the build comes first, then known failures, then warnings. */
export function placedFindings(
  document: CampaignDocument,
  comparison: BaselineComparison,
  checkout: Checkout,
): PlacedFinding[] {
  const { news, known } = groupCompared(comparison);
  const earlierWarnings = new Set(comparison.baseline && listedWarnings(comparison.baseline).map(warningId));

  /**
   * A line that the story is certain of; or the one that the summary names, as that of a failed assertion does; or the story's
   * likely one; or else the beginning of the first file that is the user's.
   */
  function placeOf(summary: string, story: Story | null, files: readonly string[]): Place {
    const { file: source, line = 1 } = story?.source ?? {};
    const path = source === undefined ? null : checkout.pathOf(source);
    const ofStory = path === null ? null : { path, line };
    const found =
      (story?.isCertain === true ? ofStory : null) ??
      placeNamedIn(summary, (file) => checkout.pathOf(file)) ??
      ofStory;
    if (found !== null) return found;
    const [own = "package.json"] = [...files, "package.json"].flatMap((file) => checkout.pathOf(file) ?? []);
    return { path: own, line: 1 };
  }

  function failure(group: FindingGroup, isKnown: boolean): PlacedFinding {
    const { finding } = group;
    const { kind, name, policy, system } = finding;
    const scenario = scenarioFileOf(document, finding);
    const story = storyOf(finding);
    // A bound is written in the scenario.
    const files = [...(system === undefined || kind === "bound" ? [] : [system]), scenario];
    return {
      id: group.id,
      rule: kind === "violation" ? name : kind,
      severity: "failure",
      isKnown,
      title: groupTitle(group),
      text: [finding.summary, groupSeeds(group), ...groupNotes(group), ...storyText(story)].join("\n"),
      story,
      command: findingCommand(finding, scenario),
      place: placeOf(finding.summary, story, [
        ...files,
        ...(isSubjectFile(policy) ? [systemFileOf(policy)] : []),
      ]),
    };
  }

  return [
    ...document.keptPlans.map((plan): PlacedFinding => ({
      id: shortHash([plan.from, plan.file]),
      rule: plan.from,
      severity: "failure",
      isKnown: false,
      title: keptPlanTitle(plan),
      text: plan.summary,
      story: null,
      command: keptPlanCommand(plan),
      place: placeOf(plan.summary, null, [plan.file]),
    })),
    ...news.map((group) => failure(group, false)),
    ...known.map((group) => failure(group, true)),
    ...listedWarnings(document).map((warning): PlacedFinding => {
      const story = warning.diagnosis ?? null;
      return {
        id: warningId(warning),
        rule: warning.name,
        severity: "warning",
        isKnown: earlierWarnings.has(warningId(warning)),
        title: warningTitle(warning),
        text: [warning.summary, ...storyText(story)].join("\n"),
        story,
        command: warning.replay,
        place: placeOf(warning.summary, story, [systemFileOf(warning.policy)]),
      };
    }),
  ];
}

const LINE_OF_SCRIPT = /(?<=\.[cm]?[jt]sx?):([1-9]\d*)/g;
/** Longer than any path that people use. */
const PATH_LENGTH_MAX = 250;

/** The first `FILE:LINE` of a text whose file is the repository's. A path may have spaces, so each start is tried, the longest first. */
export function placeNamedIn(text: string, pathOf: Checkout["pathOf"]): Place | null {
  for (const { index, 1: line } of text.matchAll(LINE_OF_SCRIPT)) {
    const before = text.slice(Math.max(0, index - PATH_LENGTH_MAX), index);
    for (const start of before.matchAll(/(?<=^|[\s(])\S/g)) {
      const path = pathOf(before.slice(start.index));
      if (path !== null) return { path, line: Number(line) };
    }
  }
  return null;
}

function warningId({ policy, name, summary }: ListedWarning): string {
  return shortHash([policy, name, namelessText(summary)]);
}

function shortHash(parts: readonly string[]): string {
  return createHash("sha256").update(JSON.stringify(parts)).digest("hex").slice(0, 8);
}
