/** The story of a violation as the report of a campaign has it: a few lines, the user's line, and why. */
import type { Violation } from "../../../engine/contract/invariant.ts";
import type { Replay } from "../../../engine/trace/replay.ts";
import { callStory } from "../../explain/calls/call-story.ts";
import { type FindingStory, ownStoryOf } from "../../search/diagnosis.ts";
import { plainPage } from "../text/page.ts";
import { describeCalls } from "./described-calls.ts";
import { stepLines } from "./render-calls.ts";

export function findingStory(replay: Replay, violation: Violation): FindingStory {
  const own = ownStoryOf(violation);
  if (violation.steps !== undefined || violation.source !== undefined) return own;
  const { steps, observation, calls } = describeCalls(callStory(replay, violation));
  const thrownAt = /\bat (\S+?):(\d+)(?::\d+)?\)?$/.exec(violation.summary);
  const near =
    calls.find(({ id }) => id === observation?.calls.at(-1))?.source ??
    steps.findLast(({ source }) => source !== null)?.source;
  const source = thrownAt ? { file: thrownAt[1] as string, line: Number(thrownAt[2]) } : near;
  return {
    ...own,
    source: source ? { file: source.file, line: source.line } : null,
    steps: stepLines(steps, plainPage).map((line) => line.slice(2)),
    explanation: observation?.text ?? null,
    isCertain: thrownAt !== null,
  };
}
