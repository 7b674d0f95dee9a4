/**
 * A node forgets records early when it has passed a barrier: all members have agreed to ignore the requests that are still in flight.
 * One that has not agreed accepts a late write, and the deleted value is back.
 */
import { isBarrier, readOver } from "../../../src/replication/repair/barrier.ts";
import type { RequestMessage } from "../../../src/base/messages.ts";
import { ask, type ClusterView, type SeenNode, standingOf } from "./cluster-view.ts";
import { mayBeSealed } from "./fence-watch.ts";

/** Notes the latest request of each peer's barriers. The first ones ask what is under way, and the last says what is over. */
export function noteBarrier(
  { barriers }: ClusterView,
  self: SeenNode,
  peer: string,
  heard: RequestMessage,
): void {
  if (heard.type !== "policy" || !isBarrier(heard)) return;
  const { incarnation, request, body } = heard;
  const link = `${peer} ${self.id}`;
  const last = barriers.get(link);
  if (last?.incarnation === incarnation && last.request > request) return;
  if (last !== undefined && last.incarnation > incarnation) return;
  barriers.set(link, { incarnation, request, isReported: body !== null });
}

/** Notes the epoch of any request. Call it only if nodes can fill up, because no others may fence. */
export function noteContact(
  { contactEpochs }: ClusterView,
  self: SeenNode,
  peer: string,
  { incarnation }: RequestMessage,
  epoch: number,
): void {
  const link = `${peer} ${incarnation} ${self.id}`;
  contactEpochs.set(link, Math.max(epoch, contactEpochs.get(link) ?? 0));
}

/** The node that runs a barrier is a replica too: it must not accept what it asks others to ignore. Returns what is wrong, if anything. */
export function exemptsItself({ nodes }: ClusterView, peer: string, heard: RequestMessage): string | null {
  if (heard.type !== "policy" || !isBarrier(heard)) return null;
  const runner = nodes.get(peer);
  if (runner?.isUp !== true) return null;
  if (standingOf(runner)?.incarnation !== heard.incarnation) return null;
  const taken = readOver(heard.body)?.find(({ node, incarnation, request }) => {
    // Its own requests do not come over the network.
    if (node === peer) return false;
    const last = ask(runner, ({ ignoredOf }) => ignoredOf?.(node));
    if (last === null) return true;
    return last.incarnation === incarnation ? last.request < request : last.incarnation < incarnation;
  });
  return taken === undefined
    ? null
    : `${peer} tells others that request ${taken.request} of ${taken.node} is over, and would still take it itself`;
}

/** The node has passed a barrier. Returns what is wrong, if anything. */
export function passedTooEarly({ barriers, contactEpochs }: ClusterView, self: SeenNode): string | null {
  const own = standingOf(self);
  const unreported = own?.others.find((id) => {
    const last = barriers.get(`${self.id} ${id}`);
    if (last?.incarnation !== own.incarnation || last.isReported) return false;
    // A fenced node receives only pings, and those carry the epoch in which the fence was raised.
    const contactEpoch = contactEpochs.get(`${self.id} ${own.incarnation} ${id}`);
    return contactEpoch === undefined || !mayBeSealed(contactEpoch, own);
  });
  return unreported === undefined
    ? null
    : `${self.id} forgets records early, and has not told ${unreported} which requests are over`;
}
