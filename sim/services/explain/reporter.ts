import type { CallReporter } from "../../campaign/report/calls/call-reporter.ts";
import { callStory } from "./call-story.ts";
import { findingStory } from "./finding-story.ts";
import { pagePrograms, pageStory, withRequests } from "./page-calls.ts";
import { describeCalls } from "./described-calls.ts";
import { renderCalls, renderCallStory } from "./render-calls.ts";

export const reporter: CallReporter = {
  storyOf: callStory,
  renderCallStory,
  renderCalls,
  describeCalls,
  findingStory,
  pagePrograms,
  pageStory,
  withRequests,
};
