import type { Plan } from "../../contract/plan.ts";
import { checkName, problem } from "./load-names.ts";
import type { ContentProblem } from "./load-problem.ts";

export function checkReplication(
  { spares = [], replication }: Plan["cluster"],
  members: number,
): ContentProblem[] {
  if (replication <= members) return [];
  const what = spares.length === 0 ? "machines" : "machines that are not spares";
  const message = `expected at most ${members}, the number of ${what}, got ${replication}`;
  return [problem(["cluster", "replication"], message)];
}

export function checkTransport({ cluster, network }: Pick<Plan, "cluster" | "network">): ContentProblem[] {
  const { transport, discovery = false } = cluster;
  const found: ContentProblem[] = [];
  if (transport === "connections" && Object.keys(network.messages ?? {}).length > 0) {
    const message =
      "latency per message kind does not apply to connections: remove it, or set cluster.transport to messages";
    found.push({ ...problem(["network", "messages"], message), at: "key" });
  }
  if (discovery && transport !== "connections") {
    const message = "machines find each other over connections only: add cluster.transport connections";
    found.push(problem(["cluster", "discovery"], message));
  }
  return found;
}

export function checkTtlMode({
  machines,
  ttlMode,
  durability,
  uptimesMs = {},
}: Plan["cluster"]): ContentProblem[] {
  const found = Object.keys(uptimesMs).flatMap((machine) =>
    checkName(["cluster", "uptimesMs", machine], "machines", machine, machines),
  );
  if (ttlMode === "relative" && durability === "journal") {
    const message =
      "relative times to live cannot be kept in a journal: a restarted machine cannot tell how long it was down. " +
      "Use absolute ones, or set cluster.durability to memory";
    found.push(problem(["cluster", "ttlMode"], message));
  }
  return found;
}
