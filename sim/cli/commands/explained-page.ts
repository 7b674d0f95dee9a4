import { explanationOf } from "../../campaign/report/run/explanation.ts";
import { htmlPage } from "../../campaign/report/html/index.ts";
import type { FailureExplanation } from "../../campaign/explain/explain.ts";
import { reasonOf } from "../../campaign/search/findings.ts";
import { type Registry, optionsFor } from "../../engine/registry/registry.ts";
import { writeFileWhole } from "../../engine/files/write-file.ts";
import { replay } from "../../engine/trace/replay.ts";
import { packageVersion } from "../../engine/files/package-files.ts";
import { writeProblem } from "../write-problem.ts";

export interface ExplainedPageOptions {
  readonly registry: Registry;
  /** The line that replays the run. */
  readonly command: string;
  readonly nodeVersion: string;
  /** Further facts about the run. */
  readonly facts?: readonly (readonly [name: string, text: string])[];
}

/**
 * Writes the page of a run with its explanation.
 *
 * @returns a line about why it could not be written; null when it was
 */
export async function writeExplainedPage(
  file: string,
  explanation: FailureExplanation,
  { registry, command, nodeVersion, facts }: ExplainedPageOptions,
): Promise<string | null> {
  const { plan } = explanation;
  const options = optionsFor(registry, plan);
  const replayed = await replay(plan, options);
  const page = htmlPage(replayed, {
    command,
    whyExpected: reasonOf(registry, plan, false),
    writer: { code: packageVersion(), node: nodeVersion },
    explanation: explanationOf(explanation, describerOf(options.system)),
    facts,
  });
  // Outside the try: an error in rendering is a defect, not a problem of the disk.
  try {
    await writeFileWhole(file, page);
    return null;
  } catch (error) {
    return writeProblem(file, error);
  }
}

/** Describes an event of the system in its own words, or as JSON. */
export function describerOf({
  tell,
}: ReturnType<typeof optionsFor>["system"]): Parameters<typeof explanationOf>[1] {
  return tell ?? (({ data }) => JSON.stringify(data));
}
