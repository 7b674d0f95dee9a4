import { rmSync, writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { reasonOf } from "../search/findings.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { packageVersion } from "../../engine/files/package-files.ts";
import { optionsFor, type Registry } from "../../engine/registry/registry.ts";
import { htmlPage } from "../report/html/index.ts";
import { replay } from "../../engine/trace/replay.ts";
import { EXTENSION, replayLineOf } from "./kept-plans.ts";

/**
 * Writes the page of a run beside its plan.
 *
 * @returns its address; null when the run cannot be recorded, as when it is too large
 */
export async function keepPage(
  planFile: string,
  plan: Plan,
  registry: Registry,
  isStrict: boolean,
): Promise<string | null> {
  const file = pageOf(planFile);
  try {
    const page = htmlPage(await replay(plan, optionsFor(registry, plan)), {
      command: replayLineOf(planFile),
      whyExpected: reasonOf(registry, plan, isStrict),
      writer: { code: packageVersion(), node: process.version },
    });
    writeFileSync(file, page);
  } catch {
    // An earlier page would show another run.
    rmSync(file, { force: true });
    return null;
  }
  return pathToFileURL(file).href;
}

function pageOf(planFile: string): string {
  return `${planFile.slice(0, -EXTENSION.length)}.html`;
}
