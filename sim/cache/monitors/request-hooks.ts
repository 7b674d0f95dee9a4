/** Checks the requests that a node hears, answers, ignores and leaves unsent. */
import type { Witness } from "../../../src/base/witness.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { Message, ReplyMessage, RequestMessage } from "../../../src/base/messages.ts";
import { readAnswer } from "../../../src/policies/paxos/messages.ts";
import { isBarrier } from "../../../src/replication/repair/barrier.ts";
import { DEPTH_MAX } from "../../../src/base/tree-path.ts";
import { SIZES, type Sizes } from "../../../src/base/sizes.ts";
import type { NodeInfo } from "../../../src/base/state.ts";
import { memoized } from "../../engine/kernel/collections.ts";
import { refuses, usesLru } from "../adapter/cache-settings.ts";
import { exemptsItself, noteBarrier, noteContact } from "./barrier-watch.ts";
import { ask, type ClusterView, type SeenNode, standingOf } from "./cluster-view.ts";
import { votesUninformed } from "./decisions.ts";
import type { ReportIfAny } from "./watching.ts";

/** The hooks of a monitor that follow what a node is asked, and whom it asks. */
export function requestHooks(
  view: ClusterView,
  self: SeenNode,
  plan: Plan,
  report: ReportIfAny,
): Pick<Witness, "heard" | "answers" | "ignored" | "spared" | "asksInVain"> {
  const { id } = self;
  const answered = createAnswerWatch(id);
  const lookAtBallot = createBallotWatch();
  const votes = createGivenVoteWatch(self);
  return {
    heard(peer, request, epoch) {
      votes.heard(peer, request, epoch);
      report(oversized(peer, request, plan));
      answered.heard(peer, request);
      if (usesLru(plan) || refuses(plan)) noteContact(view, self, peer, request, epoch);
      noteBarrier(view, self, peer, request);
      report(lookAtBallot(peer, request) ?? votesUninformed(self) ?? exemptsItself(view, peer, request));
    },
    answers(peer, reply) {
      report(answered.answers(peer, reply) ?? votes.answers(peer, reply) ?? oversized(id, reply, plan));
    },
    ignored: (peer, request) => report(ignoredTooEarly(view, self, peer, request)),
    spared: (asked, others) => report(sparedTheNearest(self, asked, others)),
    asksInVain: (peer, type) => report(`${id} sent a "${type}" to ${peer}, and nobody waited for the answer`),
  };
}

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

/** A value for each request. The maps are nested, because building one string key for each message is slow. */
class ByRequest<Value> {
  private readonly peers = new Map<string, Map<number, Value[]>>();

  /** The values of one incarnation of a peer, as a sparse array by request number. */
  of(peer: string, incarnation: number): (Value | undefined)[] {
    const incarnations = memoized(this.peers, peer, () => new Map());
    return memoized(incarnations, incarnation, () => []);
  }
}

export function createAnswerWatch(self: string): AnswerWatch {
  const asked = new ByRequest<true>();
  return {
    heard(peer, { incarnation, request }) {
      asked.of(peer, incarnation)[request] = true;
    },
    answers(peer, { type, requester, request }) {
      if (request === UNASKED || asked.of(peer, requester)[request] === true) return null;
      return `${self} sent a "${type}" to ${peer}, which had asked for nothing under that number in that life`;
    },
  };
}

/** A question to promise a ballot, in the incarnation of a node that proposes a change of members. */
interface Proposal {
  readonly incarnation: number;
  readonly epoch: number;
  readonly request: number;
  readonly counter: number;
}

/**
 * Whoever is refused tries again with a higher ballot. With the same one it would be refused for as long as somebody remembers
 * another, also after that one is gone.
 *
 * @returns a function that is called with what a voter hears, and returns what is wrong, if anything
 */
export function createBallotWatch(): (peer: string, request: RequestMessage) => string | null {
  /** By peer, what it has asked for. */
  const proposals = new Map<string, Proposal[]>();
  return (peer, message) => {
    if (message.type !== "vote" || message.configuration !== null) return null;
    const { incarnation, epoch, request, ballot } = message;
    const known = proposals.get(peer) ?? [];
    const others = known.filter((other) => other.incarnation === incarnation && other.epoch === epoch);
    // A question is repeated under its number, and an earlier one may arrive later.
    const isRepeated = others.some(
      (other) => other.request !== request && other.request < request !== other.counter < ballot.counter,
    );
    proposals.set(peer, [...others, { incarnation, epoch, request, counter: ballot.counter }]);
    return isRepeated ? `${peer} proposed members again with a ballot that is no higher than before` : null;
  };
}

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
  /** The key of each request, and the latest epoch in which it was sent. */
  const requests = new ByRequest<{ readonly key: string; readonly epoch: number }>();
  return {
    heard(peer, request, epoch) {
      if (request.type !== "read" && request.type !== "store" && request.type !== "policy") return;
      const known = requests.of(peer, request.incarnation);
      const key = request.type === "store" ? request.record.key : request.key;
      known[request.request] = { key, epoch: Math.max(epoch, known[request.request]?.epoch ?? 0) };
    },
    answers(peer, reply) {
      const kind = voteIn(reply);
      const asked = kind === null ? undefined : requests.of(peer, reply.requester)[reply.request];
      const standing = asked === undefined ? null : standingOf(self);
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

/** The size that limits a message, and how much of it the message has. */
function sizeOf(message: Message): readonly [keyof Sizes, number] | null {
  if (message.type === "tree") return ["rangesPerComparison", message.ranges.length];
  if (message.type === "fetch") return ["keysPerFetch", message.keys.length];
  if (message.type !== "tree-reply") return null;
  // The smallest ranges cannot be split.
  const counts = message.branches.map(({ depth, held }) => (depth < DEPTH_MAX ? held.length : 0));
  return ["keysPerRange", Math.max(0, ...counts)];
}

/**
 * Whether messages of background work stay within their sizes. A larger one does no harm in a small cluster. With many records it
 * stalls both nodes, or is too large to be sent.
 */
export function oversized(
  from: string,
  message: Message,
  { thresholds }: Pick<Plan, "thresholds">,
): string | null {
  const size = sizeOf(message);
  if (size === null) return null;
  const [name, count] = size;
  const max = thresholds?.[name] ?? SIZES[name];
  return count > max ? `${name} is ${max}, and a "${message.type}" of ${from} had ${count}` : null;
}

const STATUSES = ["healthy", "degraded", "unhealthy"] as const;

/** A read that asks only some of the replicas at first asks the healthiest, and of these the fastest. Null if it does. */
export function sparedTheNearest(
  self: SeenNode,
  asked: readonly string[],
  spared: readonly string[],
): string | null {
  const infoOf = (node: string): NodeInfo | null => ask(self, ({ peerOf }) => peerOf?.(node));
  for (const replica of asked) {
    const one = infoOf(replica);
    if (one === null) continue;
    const nearer = spared.find((other) => {
      const info = infoOf(other);
      return info !== null && isNearer(info, one);
    });
    if (nearer !== undefined) return `${self.id} asked ${replica}, which is ${one.status}, before ${nearer}`;
  }
  return null;
}

function isNearer(one: NodeInfo, other: NodeInfo): boolean {
  const ranks = STATUSES.indexOf(one.status) - STATUSES.indexOf(other.status);
  return ranks < 0 || (ranks === 0 && (one.avgLatencyMs ?? 0) < (other.avgLatencyMs ?? 0));
}
