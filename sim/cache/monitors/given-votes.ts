import { readAnswer } from "../../../src/policies/paxos/messages.ts";
import type { ReplyMessage, RequestMessage } from "../../../src/base/messages.ts";
import { ask, type SeenNode } from "./cluster-view.ts";

/**
 * Follows when one incarnation of a node answers as a replica. It must not while it lacks what it has forgotten. Nor may it confirm what was
 * asked in a former configuration, though that has only waited for its disk: new replicas may have taken over what it held.
 */
export interface GivenVoteWatch {
  heard(peer: string, request: RequestMessage, epoch: number): void;
  /** Returns what is wrong, if anything. */
  answers(peer: string, reply: ReplyMessage): string | null;
}

export function createGivenVoteWatch(self: SeenNode): GivenVoteWatch {
  /** By peer, incarnation and number: the key of the request, and the latest epoch in which it was sent. */
  const requests = new Map<string, { readonly key: string; readonly epoch: number }>();
  return {
    heard(peer, request, epoch) {
      if (request.type !== "read" && request.type !== "store" && request.type !== "policy") return;
      const name = `${peer} ${request.incarnation} ${request.request}`;
      const key = request.type === "store" ? request.record.key : request.key;
      requests.set(name, { key, epoch: Math.max(epoch, requests.get(name)?.epoch ?? 0) });
    },
    answers(peer, reply) {
      const kind = voteIn(reply);
      const asked = kind === null ? undefined : requests.get(`${peer} ${reply.requester} ${reply.request}`);
      const standing = asked === undefined ? null : ask(self, (insight) => insight.standing?.());
      if (asked === undefined || standing === null) return null;
      const { key, epoch } = asked;
      if (kind === "confirms" && epoch < standing.epoch) {
        return `in epoch ${standing.epoch}, ${self.id} confirmed a write that ${peer} had sent in epoch ${epoch}`;
      }
      const mayVote = standing.hasCaughtUp || ask(self, ({ voteOn }) => voteOn?.(key)) !== null;
      return mayVote ? null : `${self.id} had not caught up, and sent ${peer} a "${reply.type}" for "${key}"`;
    },
  };
}

function voteIn(reply: ReplyMessage): "tells" | "confirms" | null {
  if (reply.type === "read-reply") return "tells";
  if (reply.type === "store-reply") return reply.isStored ? "confirms" : null;
  // These are the words of `paxos`.
  const outcome = reply.type === "policy-reply" ? readAnswer(reply)?.outcome : null;
  if (outcome === "holds") return "tells";
  return outcome === "accepts" ? "confirms" : null;
}
