/** Sends requests after a disturbed start, to see whether the service does all that it does after a usual one. */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import { type TrialResponse, onlyReads } from "../observation.ts";
import type { TrialContext } from "../trial-context.ts";
import { OpenTrial } from "./open-trial.ts";
import { changes } from "./points.ts";

export interface Probe {
  readonly answer: TrialResponse;
  /** What it has changed, and the services that have done so. */
  readonly tables: readonly string[];
  readonly writers: readonly string[];
}

/** How a request does less than it does after a usual start. Null if none does. */
export function harmIn(
  seen: readonly Probe[],
  usual: readonly Probe[],
  labelOf: (f: string) => string,
): string | null {
  for (const [at, { answer, tables, writers }] of seen.entries()) {
    const control = usual[at];
    if (control?.answer.isAccepted !== true || answer.status === 429) continue;
    const name = labelOf(answer.request.f);
    if (!answer.isAccepted)
      return `${name} gets ${answer.status === 0 ? "no answer" : answer.status < 400 ? "an error" : answer.status}`;
    const table = control.tables.find((each) => !tables.includes(each));
    if (table !== undefined) return `${name} answers ${answer.status}, but has no effect in ${table}`;
    const idle = control.writers.find((each) => !writers.includes(each));
    if (idle !== undefined) return `${name} answers ${answer.status}, but ${idle} does not do its work`;
  }
  return null;
}

/** Undoes each request before the next. */
export async function sendProbes(
  { runner, variation }: TrialContext,
  requests: readonly PlanOperation[],
  settleMs: number,
): Promise<Probe[]> {
  const probes: Probe[] = [];
  for (const request of requests) {
    const trial = new OpenTrial(runner);
    const answer = await trial.perform(request, settleMs);
    const seen = await trial.look([]);
    await trial.end();
    // What a read stores is optional.
    const tables = onlyReads(seen) ? [] : variation.stateIn(seen).map(({ table }) => table);
    const writes = seen.calls.filter(
      (call) => runner.site.roleOf(call.from) === "program" && changes(call, tables, runner.site),
    );
    probes.push({
      answer,
      tables,
      writers: writes.map(({ from }) => runner.site.services.get(from) as string),
    });
  }
  return probes;
}
