import { type BaselineComparison, groupCompared } from "../../search/document/baseline.ts";
import type { CampaignDocument } from "../../search/document/document.ts";
import type { FindingGroup } from "../../search/finding-groups.ts";
import { cut } from "../text/visible.ts";
import { findingCommand, scenarioFileOf } from "./cases.ts";
import { groupSeeds } from "./group-text.ts";
import { keptPlanCommand, keptPlanTitle } from "./kept-plans.ts";

/** GitHub shows no more than this of each level and step. */
const SHOWN_MAX = 10;
/** And no more of each. */
const MESSAGE_MAX = 4096;
const TITLE_MAX = 255;

/** Workflow commands of GitHub actions: a line for each finding, which shows beside the scenario's file. */
export function githubAnnotations(document: CampaignDocument, comparison: BaselineComparison): string {
  const { news, known } = groupCompared(comparison);

  const lineOf = (level: "error" | "warning", group: FindingGroup): string => {
    const { finding } = group;
    const file = scenarioFileOf(document, finding);
    const title = `${finding.scenario}, ${finding.policy}: ${finding.name}`;
    const text = `${finding.summary}\n${groupSeeds(group)}`;
    return command(level, { file, title, text, lastLine: findingCommand(finding, file) });
  };
  const errors = [
    ...document.keptPlans.map((plan) =>
      command("error", {
        file: plan.file,
        title: keptPlanTitle(plan),
        text: plan.summary,
        lastLine: keptPlanCommand(plan),
      }),
    ),
    ...news.map((group) => lineOf("error", group)),
  ];
  const lines = [
    ...errors.slice(0, SHOWN_MAX),
    ...known.slice(0, SHOWN_MAX).map((group) => lineOf("warning", group)),
  ];
  return lines.map((line) => `${line}\n`).join("");
}

interface Annotation {
  readonly file: string;
  readonly title: string;
  readonly text: string;
  readonly lastLine: string;
}

function command(level: string, { file, title, text, lastLine }: Annotation): string {
  const place = `file=${property(file)},line=1,title=${property(cut(title, TITLE_MAX))}`;
  // The last line is the command that replays it, so it stays whole.
  const room = MESSAGE_MAX - lastLine.length - 1;
  return `::${level} ${place}::${data(room < 1 ? lastLine : `${cut(text, room)}\n${lastLine}`)}`;
}

function data(text: string): string {
  return text.replaceAll("%", "%25").replaceAll("\r", "%0D").replaceAll("\n", "%0A");
}

function property(text: string): string {
  return data(text).replaceAll(":", "%3A").replaceAll(",", "%2C");
}
