/**
 * Records which code a service's first start runs, so that editing other code does not force that start to be
 * repeated.
 */
import { CodeUse } from "./code-use.ts";
import { withCodeWatch } from "./code-watch.ts";
import { areModulesOf, createChangeTest } from "./function-ids.ts";
import { type UseWatch, watchCode } from "./watch-code.ts";

/** Runs `work`, and returns its result with the ids of the code that its runs executed. */
export async function trackExecutedCode<T>(work: () => Promise<T>): Promise<{ found: T; code: string[] }> {
  const runs: (readonly [CodeUse, UseWatch])[] = [];
  function begin(): UseWatch {
    const use = new CodeUse(() => true);
    const watch = watchCode(use);
    runs.push([use, watch]);
    return watch;
  }
  const found = await withCodeWatch(begin, work);
  return { found, code: [...new Set(runs.flatMap(([use, watch]) => (use.take(), watch.shared())))] };
}

/** Whether the edits to `changedPaths` leave all of the code with these ids unchanged. */
export const isUntouched = (code: readonly string[], changedPaths: readonly string[]): boolean =>
  areModulesOf(code, changedPaths) && !code.some(createChangeTest());
