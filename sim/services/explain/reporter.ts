import type { CallReporter } from "../../campaign/report/calls/call-reporter.ts";
import type { CallSink } from "../../engine/contract/call.ts";
import { callStory } from "./call-story.ts";
import { findingStory } from "./finding-story.ts";
import { pagePrograms, pageStory, withRequests } from "./page-calls.ts";

const reporter: CallReporter = { storyOf: callStory, findingStory, pagePrograms, pageStory, withRequests };

/** Attaches the reporter to the recorded calls, so that reports need not import service code. */
export const withReporter = (sink: CallSink): CallSink => ({
  eventCount: () => sink.eventCount(),
  recorded: (calls) => sink.recorded(Object.assign({ reporter }, calls)),
});
