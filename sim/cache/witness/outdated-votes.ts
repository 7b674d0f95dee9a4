import type { ReplyMessage, RequestMessage } from "../../../src/wire/messages.ts";

/**
 * Follows in which configuration one life of a node is asked to confirm a write. Once it has moved on, new owners may have taken over
 * what it held. So it must not confirm what was asked before, though that has only waited for its disk.
 */
export interface OutdatedVoteWatch {
  heard(peer: string, request: Pick<RequestMessage, "type" | "incarnation" | "request">, epoch: number): void;
  /** Returns what is wrong, if anything. @param epoch that of the node now */
  answers(peer: string, reply: ReplyMessage, epoch: number): string | null;
}

export function createOutdatedVoteWatch(self: string): OutdatedVoteWatch {
  /** By peer, life and number: the latest epoch in which the request was sent. */
  const epochs = new Map<string, number>();
  return {
    heard(peer, { type, incarnation, request }, epoch) {
      if (type !== "store" && type !== "policy") return;
      const name = `${peer} ${incarnation} ${request}`;
      epochs.set(name, Math.max(epoch, epochs.get(name) ?? 0));
    },
    answers(peer, reply, epoch) {
      if (!confirms(reply)) return null;
      const asked = epochs.get(`${peer} ${reply.requester} ${reply.request}`) ?? epoch;
      return asked < epoch
        ? `in epoch ${epoch}, ${self} confirmed a write that ${peer} had sent in epoch ${asked}`
        : null;
    },
  };
}

function confirms(reply: ReplyMessage): boolean {
  if (reply.type === "store-reply") return reply.isStored;
  return reply.type === "policy-reply" && (reply.body as { outcome?: unknown } | null)?.outcome === "accepts";
}
