import { ConnectionResetError } from "../../base/errors.ts";
import {
  isQuestion,
  isReply,
  type KnownIncarnation,
  type Message,
  type ReplyMessage,
  type RequestMessage,
} from "../../base/messages.ts";
import { involvesLongValues, type LongValueOptions, LongValues } from "./long-values.ts";
import { createPendingCalls } from "./pending-calls.ts";
import { Outgoing } from "./outgoing.ts";
import type { Transport } from "./transport.ts";
import type { Codec } from "../codec.ts";
import { WireError } from "../wire-error.ts";
import type { Hooks } from "../../base/hooks.ts";
import type { Configuration } from "../../base/configuration.ts";

/** Somebody who waits for replies to one request, from one peer or from several. */
export interface PendingCall {
  onReply(from: string, reply: ReplyMessage): void;
  /** The peer's connection is gone; it may never have seen the request. */
  onReset(peer: string): void;
  /** An answer has come from an incarnation of the peer that is over. */
  onOutdated?(from: string): void;
  /** This node has moved on to another configuration, and whoever was asked may refuse. */
  onMove?(): void;
  /** It may wait until then without asking again, in monotonic time. */
  readonly waitsUntilMs?: number;
}

/** Answers a request at once; null when it is answered later, with `send`, or not at all. */
export type AnswerRequest = (from: string, request: RequestMessage) => ReplyMessage | null;

/**
 * Requests and replies over datagrams. Serving a request is one synchronous pass (decode, answer, encode, send);
 * no promise is made but for a caller that waits.
 */
export interface Rpc {
  /** This node's incarnation; goes into every message it sends, whatever the message says itself. */
  readonly incarnation: number;
  /** Goes on in another incarnation. Whatever is pending must be asked anew: see `Membership.renew`. */
  become(incarnation: number): void;
  /** A number for the next request, never used before in this incarnation. */
  nextRequest(): number;
  /** Of the configuration in which this node is now, whenever it is sent. */
  encode(message: Message): Outgoing;
  /** What this node says in its present incarnation. The message itself, as long as it has had one only. */
  inThisLife<Said extends Message>(message: Said): Said;
  /** In the latest wire version that the peer speaks too, as far as it has been heard of. */
  send(to: string, message: Outgoing): void;
  /** Sends the peer, unasked, all incarnations that are known here. */
  tellLives(peer: string): void;
  /** Replies to `request` go to `call` until it is forgotten. */
  expect(request: number, call: PendingCall): void;
  forget(request: number): void;
  /** Whether somebody waits for replies to it. */
  awaits(request: number): boolean;
  /** How many requests have no answer yet. */
  readonly unanswered: number;
  /** The number of the last request. */
  readonly lastRequest: number;
  /** How many up to that number have no answer yet, and were not meant to wait beyond that time. */
  readonly unansweredUpTo: (request: number, monoMs: number) => number;
  /**
   * Asks one peer and waits, however long it takes: silence is not an error.
   * @throws ConnectionResetError when the peer is known to have gone away
   */
  ask(peer: string, request: RequestMessage): Promise<ReplyMessage>;
  /**
   * Drops what still comes of requests to store or to change something, up to that number, from that incarnation of the peer:
   * nobody waits for an answer any more.
   */
  ignoreUpTo(peer: string, incarnation: number, request: number): void;
  /** The latest that `ignoreUpTo` was notified of the peer. */
  ignoredOf(peer: string): { readonly incarnation: number; readonly request: number } | undefined;
  /** A reply that did not come over the network: this node's own. */
  deliver(from: string, reply: ReplyMessage): void;
  /** Drops all that is pending; what arrives from now on is ignored. */
  stop(): void;
}

/** What RPC needs of `Incarnations`, which describes these members. */
interface RpcIncarnations {
  readonly restarted: readonly KnownIncarnation[];
  latestOf(node: string): number;
  noteDown(node: string): void;
  hear(node: string, incarnation: number): boolean;
  learnAll(known: readonly KnownIncarnation[]): void;
}

/** What RPC needs of `Membership`, which describes these members. */
interface RpcMembership {
  readonly configuration: Configuration;
  readonly epoch: number;
  adopt(configuration: Configuration): boolean;
  onMove(callback: () => void): void;
}

/** What RPC needs of `Fence`, which describes these members. */
interface RpcFence {
  epochFor(node: string): number | null;
  lift(): void;
}

export interface RpcOptions {
  readonly transport: Transport;
  readonly codec: Codec;
  readonly incarnation: number;
  readonly incarnations: RpcIncarnations;
  readonly membership: RpcMembership;
  readonly fence?: RpcFence | undefined;
  /** A peer is in a newer configuration. */
  readonly onBehind: (peer: string) => void;
  readonly answer: AnswerRequest;
  readonly onRejected: (from: string, problem: WireError | "unknown-node" | "former-life") => void;
  /** Notified of each frame, since its checksum covers all of it. */
  readonly onWork?: Hooks["onWork"];
  /** Without it, long values are always sent whole. */
  readonly longValues?: LongValueOptions | undefined;
  /** See `createPendingCalls`. */
  readonly slotsMax?: number | undefined;
}

export function createRpc(options: RpcOptions): Rpc {
  const { transport, codec, incarnations, membership, answer, onBehind, onRejected, onWork } = options;
  const { fence } = options;
  let peers = new Set(transport.peers);
  const pending = createPendingCalls<PendingCall>(options.slotsMax);
  /** The latest wire version that a peer's present incarnation and this node speak; of those that were heard. */
  const spoken = new Map<string, number>();
  /** By peer: see `ignoreUpTo`. */
  const ignored = new Map<string, { readonly incarnation: number; readonly request: number }>();
  let isStopped = false;
  /** Null until there is one. */
  let longValues: LongValues | null = null;

  function longValuesFor(message: Message): LongValues | null {
    if (!involvesLongValues(message) || options.longValues === undefined) return null;
    return (longValues ??= new LongValues(
      {
        self: transport.self,
        incarnation: () => rpc.incarnation,
        latestOf: (peer) => incarnations.latestOf(peer),
        encode,
        transmit,
        handle(from, whole, epoch) {
          // It may have been held back.
          if (!isStopped && peers.has(from) && whole.incarnation >= incarnations.latestOf(from))
            handle(from, whole, epoch);
        },
      },
      options.longValues,
    ));
  }

  function receive(from: string, frame: Uint8Array): void {
    if (isStopped) return;
    if (!peers.has(from)) {
      onRejected(from, "unknown-node");
      return;
    }
    onWork?.(0, frame.length);
    const message = decoded(from, frame);
    if (message === null) return;
    const { epoch } = codec;
    const isAnswer = isReply(message);
    if (fence !== undefined && fence.epochFor(from) !== null) {
      // Only a response shows that messages pass in both directions again.
      if (!isAnswer) return probe(from, message);
      fence.lift();
    }
    // Before anything else: an answer must not be given, nor counted, in ignorance of an incarnation it comes from.
    if (!incarnations.hear(from, message.incarnation)) {
      refuseFormerIncarnation(from, message);
      return;
    }
    if (spoken.get(from) !== codec.spoken) spoken.set(from, codec.spoken);
    if (epoch > membership.epoch) onBehind(from);
    const long = longValuesFor(message);
    if (long === null) handle(from, message, epoch);
    else long.receive(from, message, epoch);
  }

  /** Pings a fenced peer that has sent a request. Its own pings get a response, because it may have fenced this node too. */
  function probe(peer: string, request: RequestMessage): void {
    const pong = request.type === "ping" ? answer(peer, request) : null;
    if (pong !== null) transmit(peer, encode(pong));
    transmit(peer, encode({ type: "ping", incarnation: rpc.incarnation, request: rpc.nextRequest() }));
  }

  function handle(from: string, message: Message, epoch: number): void {
    if (isReply(message)) settle(from, message);
    else if (!isIgnored(from, message)) {
      const reply = epoch === membership.epoch ? answer(from, message) : answerAcross(from, message, epoch);
      if (reply !== null) send(from, encode(reply));
    }
  }

  function decoded(from: string, frame: Uint8Array): Message | null {
    try {
      return codec.decode(frame);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      onRejected(from, error);
      return null;
    }
  }

  function isIgnored(from: string, message: RequestMessage): boolean {
    if (ignored.size === 0) return false;
    const { type, incarnation, request } = message;
    const last = ignored.get(from);
    if (last?.incarnation !== incarnation || request > last.request) return false;
    return type === "store" || type === "erase" || type === "settle" || type === "policy";
  }

  /**
   * A request of another epoch than this node's. An older one is refused, and told why: what this node has given to
   * the replicas of its keys since must stay complete. A newer one waits until this node knows the configuration: it
   * will be sent again. A question would not be, so whoever asks it is told to ask anew.
   */
  function answerAcross(from: string, request: RequestMessage, epoch: number): ReplyMessage | null {
    if (!dependsOnEpoch(request)) return answer(from, request);
    const isRepeated = request.type !== "policy" || !isQuestion(request);
    return epoch > membership.epoch && isRepeated ? null : refusal(request);
  }

  function refusal({ request, incarnation: requester }: RequestMessage): ReplyMessage {
    const { configuration } = membership;
    const head = { incarnation: rpc.incarnation, request, requester, known: incarnations.restarted };
    return { type: "configuration", ...head, configuration };
  }

  /**
   * What is under way from an incarnation that is over is as good as lost. If the sender is alive all the same, it has taken too
   * low a number, and learns so from the refusal.
   */
  function refuseFormerIncarnation(from: string, message: Message): void {
    onRejected(from, "former-life");
    if (isReply(message)) {
      if (message.requester === rpc.incarnation) pending.get(message.request)?.onOutdated?.(from);
    } else if (message.type === "ping" || dependsOnEpoch(message)) {
      send(from, encode(refusal(message)));
    }
  }

  function inThisLife<Said extends Message>(message: Said): Said {
    const { incarnation } = rpc;
    return message.incarnation === incarnation ? message : { ...message, incarnation };
  }

  function encode(message: Message): Outgoing {
    return new Outgoing(codec, inThisLife(message), membership.epoch);
  }

  function send(to: string, message: Outgoing): void {
    if (isStopped) return;
    transmit(to, longValuesFor(message.message)?.shorten(to, message) ?? message);
  }

  function transmit(to: string, message: Outgoing): void {
    const fencedIn = fence?.epochFor(to) ?? null;
    if (fencedIn !== null && message.message.type !== "ping" && message.message.type !== "pong") return;
    const sent = fencedIn === null ? message : new Outgoing(codec, message.message, fencedIn);
    const frame = sent.frameIn(spoken.get(to));
    onWork?.(0, frame.length);
    transport.send(to, frame);
  }

  function settle(from: string, reply: ReplyMessage): void {
    // To a question of this node's former incarnation: it is not ours, though the numbers may be the same.
    if (reply.requester === rpc.incarnation) take(from, reply);
  }

  function take(from: string, reply: ReplyMessage): void {
    const { incarnation } = rpc;
    incarnations.learnAll(reply.known);
    // It was notified of a later incarnation of its own, and has begun another one.
    if (rpc.incarnation !== incarnation) return;
    if (reply.type === "configuration") membership.adopt(reply.configuration);
    pending.get(reply.request)?.onReply(from, reply);
  }

  membership.onMove(() => {
    for (const call of pending.all()) call.onMove?.();
  });
  transport.onPeers?.((present) => {
    peers = new Set(present);
  });
  transport.onFrame(receive);
  transport.onReset((peer) => {
    if (isStopped) return;
    // It may come back as an earlier release.
    spoken.delete(peer);
    longValues?.forget(peer);
    incarnations.noteDown(peer);
    for (const call of pending.all()) call.onReset(peer);
  });

  const rpc: Omit<Rpc, "unanswered"> & { incarnation: number; lastRequest: number } = {
    incarnation: options.incarnation,
    become(incarnation) {
      rpc.incarnation = incarnation;
    },
    nextRequest: () => ++rpc.lastRequest,
    encode,
    inThisLife,
    send,
    tellLives(peer) {
      const { incarnation } = rpc;
      const requester = incarnations.latestOf(peer);
      send(peer, encode({ type: "pong", incarnation, request: 0, requester, known: incarnations.restarted }));
    },
    expect: (request, call) => pending.set(request, call),
    forget: (request) => pending.delete(request),
    // A node that has stopped sends nothing.
    awaits: (request) => isStopped || pending.get(request) !== undefined,
    lastRequest: 0,
    unansweredUpTo: (request, monoMs) =>
      request === Infinity && monoMs === Infinity
        ? pending.size
        : pending.countUpTo(request, ({ waitsUntilMs = monoMs }) => waitsUntilMs <= monoMs),
    ask(peer, request) {
      return new Promise((resolve, reject) => {
        pending.set(request.request, {
          onReply(from, reply) {
            if (from !== peer) return;
            pending.delete(request.request);
            resolve(reply);
          },
          onReset(gone) {
            if (gone !== peer) return;
            pending.delete(request.request);
            reject(new ConnectionResetError(peer));
          },
        });
        send(peer, encode(request));
      });
    },
    ignoreUpTo(peer, incarnation, request) {
      const last = ignored.get(peer);
      const isLater =
        last === undefined ||
        incarnation > last.incarnation ||
        (incarnation === last.incarnation && request > last.request);
      if (isLater) ignored.set(peer, { incarnation, request });
    },
    ignoredOf: (peer) => ignored.get(peer),
    deliver: (from, reply) => take(from, inThisLife(reply)),
    stop() {
      isStopped = true;
      pending.clear();
    },
  };
  return Object.defineProperty(rpc, "unanswered", UNANSWERED) as Rpc;
}

/** One getter for all nodes. A getter in the literal would turn each `rpc` into a hash table in V8. */
const UNANSWERED: PropertyDescriptor = {
  enumerable: true,
  configurable: true,
  get(this: Rpc): number {
    return this.unansweredUpTo(Infinity, Infinity);
  },
};

function dependsOnEpoch({ type }: RequestMessage): boolean {
  return type !== "ping" && type !== "inform" && type !== "vote" && type !== "take-over";
}
