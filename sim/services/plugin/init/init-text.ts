/** Formats the results of `init` for the terminal. */
import { stripVTControlCharacters } from "node:util";
import { counted } from "../../../campaign/report/text/units.ts";
import { visible } from "../../../campaign/report/text/visible.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import type { Change } from "../../init/existing/merge.ts";
import { runsOnCache, programOf } from "../../init/machines.ts";
import type { Proposal } from "../../init/propose.ts";
import type { InitResult } from "../../init/result.ts";
import { withoutPortablePaths } from "../../nodejs/host/paths.ts";

const HEADINGS = {
  works: "It works:",
  "works-in-part": "It works in part:",
  blocked: "It does not work yet:",
};
const SIGNS = { add: "+", replace: "~", "by-hand": "!" };
const NAMED_MAX = 4;
const ROUTES_NAMED_MAX = 15;
const CHANGE_LINES_MAX = 20;
const ANSWER_LENGTH_MAX = 140;
const LINE_LENGTH_MAX = 1200;

/** Removes colour codes, and makes paths relative to the project root. */
export const plainText = (text: string, root: string): string =>
  withoutPortablePaths(stripVTControlCharacters(text)).replaceAll(`${root}/`, "");

export const shownLine = (line: string, root: string): string =>
  visible(shortened(plainText(line, root).replaceAll(/\s*\n\s*/g, " "), LINE_LENGTH_MAX));

export const bulletLines = (lines: readonly string[]): string[] => lines.map((line) => `  - ${line}`);

export function proposalSummary({ file, read, discovery: { draft, api } }: Proposal): string[] {
  const [first, ...others] = draft.apps;
  const machines = [
    ...others.map((app) => `${app.name} (${programOf(draft, app).program})`),
    ...draft.backends
      .filter(({ leftOut }) => leftOut === undefined)
      .map((backend) => `${backend.name} (${runsOnCache(backend) ? "cache" : backend.kind})`),
  ];
  const from =
    api?.recorded === undefined ? api?.description?.source : (api.recorded.source ?? "its recording");
  const source = from === undefined ? "" : ` from ${from}`;
  const routes = api === undefined ? "" : `: ${counted(api.count, "route")}${source} on port ${api.port}`;
  return [
    ...(read.length === 0 ? [] : [`Read ${read.join(", ")}.`]),
    `${file} runs ${programOf(draft, first).program} on a simulated machine${routes}.`,
    ...(machines.length === 0 ? [] : [`Other machines: ${machines.join(", ")}.`]),
  ];
}

export function changeLines({ action, place, code }: Change): string[] {
  const lines = `${place}: ${code}`.split("\n");
  const rest = lines.length - CHANGE_LINES_MAX;
  const shown =
    rest > 1 ? [...lines.slice(0, CHANGE_LINES_MAX), `  and ${rest} more lines, which --json has`] : lines;
  return shown.map((line) => `  ${SIGNS[action]} ${line}`);
}

/** The lines printed before the machine file is tested: a summary, the proposed changes, and notes. */
export function proposalLines(proposal: Proposal, willWrite: boolean): string[] {
  const { file, before, changes, discovery } = proposal;
  const { notes } = discovery.draft;
  const byHand = changes.some(({ action }) => action === "by-hand")
    ? " (make the changes marked ! by hand, because the file computes those values)"
    : "";
  const heading =
    changes.length === 0
      ? `Nothing to add to ${file}.`
      : `${willWrite ? "Changes" : "It would make these changes"} to ${file}${byHand}:`;
  return [
    ...proposalSummary(proposal),
    ...(before === undefined ? [] : ["", heading, ...changes.flatMap(changeLines)]),
    ...(notes.size === 0 ? [] : ["", "To check:", ...bulletLines([...notes])]),
    "",
  ];
}

export function trialLines({
  status,
  trial,
  needs = [],
  writes: { count, workedCount, causes },
}: Pick<InitResult, "status" | "trial" | "needs" | "writes">): string[] {
  const groups = causes.map(({ cause, summary, operations }) => {
    const named = operations
      .slice(0, cause === "no-request" ? ROUTES_NAMED_MAX : NAMED_MAX)
      .map(({ label, answer }, at) =>
        at > 0 || answer === null ? label : `${label} (${shortened(answer, ANSWER_LENGTH_MAX)})`,
      );
    const rest = operations.length - named.length;
    return `${operations.length}, ${summary}: ${named.join(", ")}${rest > 0 ? ` and ${rest} more` : ""}`;
  });
  const heading = `${workedCount} of ${counted(count, "writing operation")} ${count === 1 || workedCount === 1 ? "works" : "work"}${groups.length > 0 ? ". The others:" : "."}`;
  // Under the heading "It works", list only the result of the fault-free test run. Other lines, such as one
  // about a differing setting, go under "Notes".
  const results = trial.filter((line) => status !== "works" || line.startsWith("without faults, "));
  const notes = results.length === 0 ? [] : trial.filter((line) => !results.includes(line));
  return [
    HEADINGS[status],
    ...bulletLines(trial.filter((line) => !notes.includes(line))),
    ...(notes.length === 0 ? [] : ["", "Notes:", ...bulletLines(notes)]),
    "",
    ...(count === 0 ? [] : [heading, ...bulletLines(groups), ""]),
    ...(needs.length === 0
      ? []
      : [
          "This machine file depends on things that are not in git. A new checkout, as in CI, needs:",
          ...bulletLines(needs),
          "",
        ]),
  ];
}

/**
 * @param isAsked whether an interactive prompt will list the options, so that they need not be printed here
 */
export function questionLines({ question }: InitResult, isAsked: boolean): string[] {
  if (question === null) return [];
  const { problem, ways, choices } = question;
  const lines = [
    `What blocks: ${problem}.`,
    "If the service runs on this computer, let cache-sim watch it there. Name the command that you start it with:",
    "  npx cache-sim record -- npm run dev",
    `Or give ${ways.length === 1 ? "this" : "one of these"}, and init goes on:`,
  ];
  if (isAsked) return lines;
  const commands = ways.flatMap(({ command, meaning }) => [`  ${meaning}:`, `    ${command}`]);
  return [
    ...lines,
    ...commands,
    ...(choices.length > 1 ? [`  For ${ways[0]?.flag}: ${choices.join(", ")}`] : []),
    "",
  ];
}
