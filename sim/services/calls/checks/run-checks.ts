import type { Violation } from "../../../engine/contract/invariant.ts";
import type { CheckedRun, CheckFinding } from "./checked-run.ts";
import { duplicateEffects } from "./duplicate-effects.ts";
import { droppedRequests } from "./graceful-shutdown.ts";
import { hangingCalls } from "./hanging-calls.ts";
import { leaks } from "./leaks.ts";
import { missingReconnects } from "./reconnects.ts";
import type { CallCheckName } from "./check-levels.ts";

const CHECKS: Readonly<Record<CallCheckName, (run: CheckedRun) => Iterable<CheckFinding>>> = {
  "no-duplicate-effects": duplicateEffects,
  "no-hanging-calls": hangingCalls,
  "no-leaks": leaks,
  reconnects: missingReconnects,
  "graceful-shutdown": droppedRequests,
};
const FRAMES_MAX = 3;

export function runChecks(
  names: readonly CallCheckName[],
  seen: Omit<CheckedRun, "operationOf" | "calmUs">,
): Violation[] {
  const { history, plan } = seen.record;
  const operations = new Map(history.map((operation) => [operation.id, operation]));
  const calmUs = plan.faults.reduce((us, { endMs }) => Math.max(us, Math.round(endMs * 1000)), 0);
  const run: CheckedRun = { ...seen, calmUs, operationOf: ({ activity }) => operations.get(activity) };
  const found = new Map<string, Violation>();
  for (const invariant of names) {
    for (const { summary, details, advice, operation, stack } of CHECKS[invariant](run)) {
      if (found.has(summary)) continue;
      const places = [...new Set(stack.map(({ file, line }) => `${file}:${line}`))].slice(0, FRAMES_MAX);
      const notes = [details, ...(places.length === 0 ? [] : [`At ${places.join(", from ")}.`]), advice];
      found.set(summary, {
        invariant,
        key: null,
        summary,
        operations: operation === undefined ? [] : [operation],
        ...(stack[0] && { source: { file: stack[0].file, line: stack[0].line } }),
        notes,
      });
    }
  }
  return [...found.values()];
}
