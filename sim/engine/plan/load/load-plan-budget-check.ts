import { type AnyFaultKind, faultKind, outagesOf } from "../../world/faults/index.ts";
import { problem } from "./load-names.ts";
import type { ContentProblem } from "./load-problem.ts";
import { certainFaults, clusterOf, type Plan } from "../../contract/plan.ts";
import { minorityOf } from "../scenario/scenario.ts";

/**
 * Finds faults after which no system could have kept what it acknowledged: at one time, more machines have
 * lost their memory than a majority of the replicas can spare. Only the scenario knows how long a restarted
 * machine needs to catch up, so this check ignores that time.
 */
export function checkForgetting(plan: Plan): ContentProblem[] {
  const cluster = clusterOf(plan);
  const most = Math.max(minorityOf(plan.cluster.replication), plan.forgettingMax ?? 0);
  const certain = new Set(certainFaults(plan));
  const outages = plan.faults.flatMap((fault, index) => {
    if (!certain.has(fault)) return [];
    const kind = faultKind(fault.kind) as AnyFaultKind;
    const forgotten = new Set(kind.forgets(fault, cluster));
    return outagesOf(kind, fault, cluster).flatMap((outage) =>
      forgotten.has(outage.machine) ? [{ ...outage, index }] : [],
    );
  });
  outages.sort((a, b) => a.startMs - b.startMs || a.index - b.index);
  for (const [place, { startMs, index }] of outages.entries()) {
    const down = outages.slice(0, place + 1).filter(({ endMs }) => endMs >= startMs);
    const machines = [...new Set(down.map(({ machine }) => machine))];
    if (machines.length <= most) continue;
    const message =
      `expected at most ${most} at once that lose what they stored, and at ${startMs} ms it is ` +
      `${machines.join(", ")}: of ${plan.cluster.replication} replicas a majority must remember, or no system could ` +
      "keep what it acknowledged";
    return [problem(["faults", index, "startMs"], message)];
  }
  return [];
}
