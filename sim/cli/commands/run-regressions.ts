import { basename } from "node:path";
import { AbortedError } from "../../kernel/kernel.ts";
import { commandLine } from "../../report/text/command-line.ts";
import { type RegressionRow, renderRegressions } from "../../report/run/regressions-report.ts";
import {
  readRegression,
  type RegressionPlan,
  regressionFiles,
  replayRegression,
} from "../../regressions/regressions.ts";
import type { Registry } from "../../registry/registry.ts";
import type { KeptPlan } from "../../campaign/document/document.ts";
import type { EndCheck } from "../../campaign/require-end.ts";
import { type CliContext, pageFor, printLines } from "../context.ts";
import { registry as known } from "../known.ts";
import { loadedOrThrow } from "../usage-error.ts";
import { registryFor } from "../user-policies.ts";

/** A regression, ready to run. */
export interface LoadedRegression {
  readonly file: string;
  /** Includes the regression's policy, which may be a file. */
  readonly registry: Registry;
  readonly plan: RegressionPlan;
}

/** Loads the regressions of these folders. Throws a UsageError for any other file. */
export function loadRegressions(folders: readonly string[]): Promise<LoadedRegression[]> {
  return Promise.all(
    folders.flatMap(regressionFiles).map(async (file) => {
      const plan = loadedOrThrow(readRegression(file, known));
      return {
        file,
        plan,
        registry: await registryFor([plan.policy], {
          invariants: plan.invariants,
          releases: [plan.releases],
        }),
      };
    }),
  );
}

/**
 * Replays regressions and prints those with an unexpected result.
 *
 * @param isShort prints nothing if all results are as expected
 * @returns the regressions with an unexpected result
 */
export async function runRegressions(
  { process }: CliContext,
  regressions: readonly LoadedRegression[],
  signal: AbortSignal,
  endCheck: EndCheck,
  isShort: boolean,
): Promise<readonly KeptPlan[]> {
  if (regressions.length === 0) return [];
  const rows: (RegressionRow & { readonly file: string })[] = [];
  for (const { file, plan, registry } of regressions) {
    const name = basename(file, ".json");
    const command = commandLine(["npx", "cache-sim", "replay", file]);
    try {
      await endCheck.requireEnd(plan);
      const result = await replayRegression(plan, registry, { isAborted: () => signal.aborted });
      rows.push({ file, name, command, result });
    } catch (error) {
      if (error instanceof AbortedError) break;
      const { name: kind, message } = error instanceof Error ? error : new Error(String(error));
      const summary = `the run could not end: ${kind}: ${message}`;
      const result = { isAsExpected: false, summary, violation: null, notApplied: [], appliedCount: 0 };
      rows.push({ file, name, command, result });
    }
  }
  const wrong = rows.filter(({ result }) => !result.isAsExpected);
  if (!isShort || wrong.length > 0) {
    const page = pageFor(process.stdout, process.env);
    printLines(process.stdout, renderRegressions(rows, regressions.length, page));
  }
  return wrong.map(({ file, result }) => ({ from: "regressions", file, summary: result.summary }));
}
