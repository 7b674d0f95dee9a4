import type { Violation } from "../../../engine/contract/invariant.ts";
import type { Replay } from "../../../engine/trace/replay.ts";
import type { ExplainedCalls } from "../../explain/story-of-calls.ts";
import type { FindingStory } from "../../search/diagnosis.ts";
import type { PagePrograms, PageStory } from "../page/calls/payload.ts";
import type { PageOperation } from "../page/payload.ts";

/** Interprets the calls of a run for its reports. The system that recorded the calls provides it. */
export interface CallReporter extends NonNullable<ExplainedCalls["reporter"]> {
  findingStory(replay: Replay, violation: Violation): FindingStory;
  pagePrograms(replay: Replay): PagePrograms;
  pageStory(replay: Replay, violation: Violation, all: readonly Violation[]): PageStory | null;
  /** Labels each operation that is a single request with that request and its response. */
  withRequests(replay: Replay, operations: readonly PageOperation[]): PageOperation[];
}

export const reporterOf = (replay: Replay & { reporter?: CallReporter }): CallReporter | undefined =>
  replay.reporter;
