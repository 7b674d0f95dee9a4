/**
 * Summarizes a violation for the campaign report: a few steps, the suspect source line and an explanation.
 */
import { hasFailed, isRemote } from "../../campaign/report/calls/call-outcome.ts";
import type { Call } from "../../engine/contract/call.ts";
import type { Violation } from "../../engine/contract/invariant.ts";
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import type { Replay } from "../../engine/trace/replay.ts";
import { callStory } from "./call-story.ts";
import { type FindingStory, ownStoryOf } from "../../campaign/search/diagnosis.ts";
import { plainPage } from "../../campaign/report/text/page.ts";
import { SCREEN } from "../../campaign/report/text/screen.ts";
import { describeCalls } from "./described-calls.ts";
import { stepLines } from "./render-calls.ts";
import type { Pattern } from "../../campaign/explain/story-of-calls.ts";

/** With the indentation of a report, the steps fit the width of the default output. */
const STEP_WIDTH = SCREEN.width - 2;

/**
 * Explains a violation. Its cause counts as certain only if an error was thrown, since correct runs show odd
 * patterns too.
 */
export function findingStory(replay: Replay, violation: Violation): FindingStory {
  const own = ownStoryOf(violation);
  if (violation.steps !== undefined || violation.source !== undefined) return own;
  const story = callStory(replay, violation);
  const { steps, observation } = describeCalls(story);
  const { pattern, loss, error } = story;
  const thrownAt = loss === undefined ? (error?.source ?? null) : null;
  const isExplained = loss !== undefined || (error === undefined && (pattern?.weight ?? 0) > 0.5);
  const source =
    thrownAt ??
    loss?.source ??
    (isExplained && pattern !== null ? lineOf(pattern, replay.calls) : null) ??
    nearestLine(story.calls);
  const kind = isExplained ? observation?.kind : thrownAt === null ? undefined : "throw";
  return {
    ...own,
    source: source && { file: source.file, line: source.line },
    steps: stepLines(steps, { ...plainPage, width: STEP_WIDTH }).map((line) => line.slice(2)),
    explanation: isExplained ? (observation?.text ?? null) : null,
    isCertain: thrownAt !== null,
    ...(kind !== undefined && { kind }),
  };
}

/**
 * Picks the source line to blame. For a race this is the read, unless the read is in a helper with several
 * callers.
 */
function lineOf({ kind, calls }: Pattern, all: readonly Call[]): Call["source"] {
  const [{ source }, last] = [calls[0] as Call, calls.at(-1) as Call];
  const callers = all.flatMap(({ stack }) => {
    const at = stack.findIndex(({ file, line }) => file === source?.file && line === source.line);
    const caller = at === -1 ? undefined : stack[at + 1];
    return caller === undefined ? [] : `${caller.file}:${caller.line}`;
  });
  return kind === "race" && new Set(callers).size <= 1 ? (source ?? last.source) : (last.source ?? source);
}

/**
 * Picks the line of the most suspect call. Skips the test clients' requests, because a fix would not change
 * the test's own code.
 */
function nearestLine(calls: readonly Call[]): Call["source"] {
  const known = calls.filter((call) => call.source !== null && (call.from !== CLIENTS || !isRemote(call)));
  const call =
    known.findLast(hasFailed) ?? known.findLast(({ access }) => access.writes.length > 0) ?? known.at(-1);
  return call?.source ?? null;
}
