import type { Plan } from "../../contract/plan.ts";
import { problem } from "./load-names.ts";
import type { ContentProblem } from "./load-problem.ts";

interface Wiring {
  readonly cluster: Pick<Plan["cluster"], "transport" | "discovery">;
  readonly network: Pick<Plan["network"], "messages">;
}

/** Finds settings of a scenario or a plan that contradict its `transport`. */
export function checkTransport({ cluster, network }: Wiring): ContentProblem[] {
  const { transport, discovery = false } = cluster;
  const found: ContentProblem[] = [];
  if (transport === "connections" && Object.keys(network.messages ?? {}).length > 0) {
    const message =
      "messages within a connection take no time of their own: leave it out, or take cluster.transport messages";
    found.push({ ...problem(["network", "messages"], message), at: "key" });
  }
  if (discovery && transport !== "connections") {
    const message = "machines find each other over connections only: add cluster.transport connections";
    found.push(problem(["cluster", "discovery"], message));
  }
  return found;
}
