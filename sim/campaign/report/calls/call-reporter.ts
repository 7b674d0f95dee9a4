import type { Violation } from "../../../engine/contract/invariant.ts";
import type { Replay } from "../../../engine/trace/replay.ts";
import type { CallAnalysis, CallStory } from "../../explain/story-of-calls.ts";
import type { FindingStory } from "../../search/diagnosis.ts";
import type { PagePrograms, PageStory } from "../page/calls/payload.ts";
import type { PageOperation } from "../page/payload.ts";
import type { Page } from "../text/page.ts";

/**
 * Turns the calls recorded in a run into parts of reports. The tested system that recorded the calls provides
 * the implementation.
 */
export interface CallReporter extends CallAnalysis {
  renderCallStory(story: CallStory, page: Page): string[];
  renderCalls(replay: Replay, page: Page): string[];
  /** Converts the account of the calls that led to a violation to the form that `--json` prints. */
  describeCalls(story: CallStory): object;
  findingStory(replay: Replay, violation: Violation): FindingStory;
  pagePrograms(replay: Replay): PagePrograms | null;
  pageStory(replay: Replay, violation: Violation, all: readonly Violation[]): PageStory | null;
  /** Labels each operation that is a single request with that request and its response. */
  withRequests(replay: Replay, operations: readonly PageOperation[]): PageOperation[];
}

export const reporterOf = (replay: Replay & { reporter?: CallReporter }): CallReporter | undefined =>
  replay.reporter;

/**
 * Renders the calls that explain a violation, preceded by an empty line. Returns no lines for a run without
 * calls, and by default for a violation that lists its own steps.
 */
export function renderStoryOf(replay: Replay, violation: Violation, page: Page): string[] {
  const reporter =
    replay.calls.length > 0 &&
    !(page.isBrief === true && violation.steps !== undefined) &&
    reporterOf(replay);
  return reporter ? ["", ...reporter.renderCallStory(reporter.storyOf(replay, violation), page)] : [];
}
