import { isBarrier } from "../../../src/replication/repair/barrier.ts";
import type { RequestMessage } from "../../../src/base/messages.ts";
import { ask, type ClusterView, type SeenNode } from "./cluster-view.ts";

/**
 * When room is short, nodes ignore late copies of requests that are over. Nobody may wait for an answer to one of them:
 * that operation would fail, though nothing is wrong.
 */
export function ignoredTooEarly(
  { nodes }: ClusterView,
  self: SeenNode,
  from: string,
  request: RequestMessage,
): string | null {
  const sender = nodes.get(from);
  if (sender?.isUp !== true || !ask(sender, ({ awaits }) => awaits?.(request))) return null;
  // It has been asked again since, under another number.
  if (request.type === "policy" && isBarrier(request)) return null;
  return `${self.id} ignored the request ${request.request} of ${from} (${request.type}), which waits for an answer`;
}
