import { describerOf, explanationOf } from "../../../campaign/report/run/explanation.ts";
import { errorPage, htmlPage } from "../../../campaign/report/html/index.ts";
import type { FailureExplanation } from "../../../campaign/explain/explain.ts";
import { reasonOf } from "../../../engine/registry/expected-violations.ts";
import { withDetails } from "../../../campaign/report/html/page-details.ts";
import { type Registry, optionsFor } from "../../../engine/registry/registry.ts";
import { replay } from "../../../engine/trace/replay.ts";
import { tryWrite } from "../../write-problem.ts";
import { thisWriter } from "../../../campaign/report/run/trace-lines.ts";
import { plugin } from "../../plugin/registered.ts";

export interface ExplainedPageOptions {
  readonly registry: Registry;
  readonly command: string;
  /** Extra name and value pairs to show on the page. */
  readonly facts?: readonly (readonly [name: string, text: string])[];
}

/**
 * Writes a run's HTML page, including its explanation. Returns an error message if the file could not be
 * written.
 */
export async function writeExplainedPage(
  file: string,
  explanation: FailureExplanation,
  { registry, command, facts = [] }: ExplainedPageOptions,
): Promise<string[]> {
  const { plan, kind, violation, callStory } = explanation;
  const failure = kind === undefined ? [] : [[kind, violation.summary] as const];
  if (kind !== undefined && kind !== "bound") return tryWrite(file, errorPage(plan, command, failure));
  const options = optionsFor(registry, plan);
  const replayed = await replay(plan, options);
  const story = callStory && (await plugin.stepsOf?.(callStory));
  const described = explanationOf(explanation, describerOf(options.system));
  const given = {
    command,
    whyExpected: reasonOf(registry, plan, false),
    writer: thisWriter(),
    explanation: story ? { ...described, story, decisive: undefined, storyLeftOut: 0 } : described,
    facts: [...failure, ...facts],
  };
  return tryWrite(file, htmlPage(replayed, await withDetails(given, { plan, replayed, registry })));
}
