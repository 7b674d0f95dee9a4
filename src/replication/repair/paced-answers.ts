/**
 * Paces the responses to range requests on a large store, which take milliseconds each. Peers send several at
 * once and retry, which could block a busy node. So responses are interleaved with other work, and a
 * duplicate request is served only once.
 */
import type { FetchRequest, ReplyMessage, TreeRequest } from "../../base/messages.ts";
import type { PullHost } from "./pull-host.ts";
import { answerFetch, answerTree } from "./tree-session.ts";

type Answer = (from: string, request: TreeRequest | FetchRequest) => ReplyMessage | null;

export function createPacedAnswers(host: PullHost): Answer {
  const { clock, rpc, shared } = host;
  const waiting = new Set<string>();
  const answer: Answer = (from, request) =>
    request.type === "tree" ? answerTree(host, from, request) : answerFetch(host, request);

  return (from, request) => {
    if (clock.giveWay === undefined || !shared.isLarge()) return answer(from, request);
    const name = `${request.request} ${request.incarnation} ${from}`;
    if (waiting.has(name)) return null;
    if (waiting.size === 0 && clock.giveWay() === null) return answer(from, request);
    const epoch = host.epoch();
    waiting.add(name);
    host.steps.later(() => {
      waiting.delete(name);
      const reply = host.epoch() === epoch ? answer(from, request) : null;
      if (reply !== null) rpc.send(from, rpc.encode(reply));
      return false;
    });
    return null;
  };
}
