/**
 * Sends probe requests after a faulty startup, to check that the service works as it does after a normal one.
 */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import { type TrialResponse, onlyReads } from "../observation.ts";
import type { TrialContext } from "../trial-context.ts";
import { OpenTrial } from "./open-trial.ts";
import { changes } from "./points.ts";

export interface Probe {
  readonly answer: TrialResponse;
  /** The tables that the request changed. `writers` lists the services that changed them. */
  readonly tables: readonly string[];
  readonly writers: readonly string[];
}

/** Describes the first request that does less than after a normal startup. Returns null if there is none. */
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

/** Sends each request and records what it changed, undoing its effects before the next one. */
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
    // Ignore the writes of a read request, which are optional.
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
