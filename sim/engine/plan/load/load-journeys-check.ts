import type { LatencyModel } from "../../world/network/latency.ts";
import type { NetworkOptions } from "../../world/network/network-settings.ts";
import { checkName, checkNames, type KnownNames } from "./load-names.ts";
import type { ContentProblem, Path } from "./load-problem.ts";

/** Finds problems in the latencies that depend on the kind of message or on the operation. */
export function checkJourneys(
  { messages = {}, near }: Omit<NetworkOptions, "zones">,
  machines: readonly string[],
  known: Pick<KnownNames, "messages">,
  checkLatency: (path: Path, model: LatencyModel) => ContentProblem[],
): ContentProblem[] {
  const found = Object.entries(messages).flatMap(([kind, { latency }]): ContentProblem[] => {
    const path = ["network", "messages", kind];
    const unknown = known.messages === undefined ? [] : checkName(path, "messages", kind, known.messages);
    return unknown.length > 0
      ? unknown.map((finding) => ({ ...finding, at: "key" as const }))
      : checkLatency([...path, "latency"], latency);
  });
  if (near === undefined) return found;
  return [
    ...found,
    ...checkNames(["network", "near", "machines"], near.machines, (path, name) =>
      checkName(path, "machines", name, machines),
    ),
  ];
}
