import type { ReplyMessage, RequestMessage } from "../../../src/base/messages.ts";

/**
 * Follows what one incarnation of a node is asked, and what it answers. Each answer names a request of the node that it goes to, and the
 * incarnation that has asked. Otherwise nobody takes it for the answer, and whoever waits asks again or does without.
 */
export interface AnswerWatch {
  heard(peer: string, request: Pick<RequestMessage, "incarnation" | "request">): void;
  /** Returns what is wrong, if anything. */
  answers(peer: string, reply: Pick<ReplyMessage, "type" | "requester" | "request">): string | null;
}

/** Goes with what a node sends without being asked. */
const UNASKED = 0;

export function createAnswerWatch(self: string): AnswerWatch {
  /** By peer and by incarnation: the numbers of its requests. */
  const asked = new Map<string, Map<number, Set<number>>>();
  return {
    heard(peer, { incarnation, request }) {
      const incarnations = asked.get(peer) ?? new Map<number, Set<number>>();
      const requests = incarnations.get(incarnation) ?? new Set<number>();
      asked.set(peer, incarnations.set(incarnation, requests.add(request)));
    },
    answers(peer, { type, requester, request }) {
      if (request === UNASKED || asked.get(peer)?.get(requester)?.has(request) === true) return null;
      return `${self} sent a "${type}" to ${peer}, which had asked for nothing under that number in that life`;
    },
  };
}
