/**
 * The messages of a policy's own protocol. They arrive at `PolicyNode.answer` as requests of the type `policy`.
 *
 * The network may lose, repeat and reorder them. A node gets only requests that were sent in its own epoch of the membership, and
 * none from an incarnation that it knows to be over.
 */
import type { Json, PolicyReply, PolicyRequest } from "../base/messages.ts";
import type { CacheRecord } from "../base/record.ts";
import type { Outgoing } from "../wire/transport/outgoing.ts";
import { replyTo } from "./policy-bodies.ts";
import type { QuorumCallHost } from "./quorum/quorum-call.ts";

/** What a policy sends. Records travel apart from the body, so that relative TTLs are converted to the receiver's clock. */
export interface PolicyMessage {
  /** Names the step of the protocol. The node itself uses `barrier`, `question` and those of `load-turns.ts`. */
  readonly kind: string;
  readonly key?: string | undefined;
  readonly body?: Json | undefined;
  readonly record?: CacheRecord | null | undefined;
  /** A batch. A frame has room for the largest record and 400 kB more. */
  readonly records?: readonly CacheRecord[] | undefined;
}

/** A request whose replies are awaited until it is closed. */
export interface PolicyCall {
  /** Sends it to a node, for the first time or again. It is encoded once. */
  send(to: string): void;
  close(): void;
}

/** Sends to peers. A message to this node itself is handled before the call returns. */
export interface PolicyMessages {
  /** Sends a one-way message. */
  send(to: string, message: PolicyMessage): void;
  /** Opens a request that belongs to no operation. `onReply` gets every reply, duplicates too. Repeating it is up to the policy. */
  open(message: PolicyMessage, onReply: (from: string, reply: PolicyReply) => void): PolicyCall;
  /**
   * Call it in `answer`, and return null there. The result sends the reply, at once or later. It sends nothing once this node has
   * entered another epoch or incarnation, since the request would be refused then.
   */
  answerLater(from: string, request: PolicyRequest): (body: Json, record?: CacheRecord | null) => void;
}

export class RpcMessages implements PolicyMessages {
  private readonly host: QuorumCallHost;

  constructor(host: QuorumCallHost) {
    this.host = host;
  }

  send(to: string, message: PolicyMessage): void {
    this.deliver(to, this.encode(message));
  }

  open(message: PolicyMessage, onReply: (from: string, reply: PolicyReply) => void): PolicyCall {
    const { rpc } = this.host;
    const outgoing = this.encode(message);
    const { request } = outgoing.message;
    rpc.expect(request, {
      onReply(from, reply) {
        if (reply.type === "policy-reply") onReply(from, reply);
      },
      onReset() {},
    });
    return { send: (to) => this.deliver(to, outgoing), close: () => rpc.forget(request) };
  }

  answerLater(from: string, request: PolicyRequest): (body: Json, record?: CacheRecord | null) => void {
    const { self, rpc, membership, incarnations } = this.host;
    const { epoch } = membership;
    const { incarnation } = rpc;
    const send = (body: Json, record?: CacheRecord | null): void => {
      if (membership.epoch !== epoch || rpc.incarnation !== incarnation) return;
      const reply = replyTo({ incarnation, incarnations }, request, body, record);
      if (from === self) rpc.deliver(self, reply);
      else rpc.send(from, rpc.encode(reply));
    };
    // `gather` listens only after it has asked this node.
    return from === self ? (body, record) => void Promise.resolve().then(() => send(body, record)) : send;
  }

  private encode({ kind, key = "", body = null, record = null, records }: PolicyMessage): Outgoing {
    const { rpc } = this.host;
    const { incarnation } = rpc;
    return rpc.encode({
      type: "policy",
      incarnation,
      request: rpc.nextRequest(),
      kind,
      key,
      record,
      body,
      records,
    });
  }

  private deliver(to: string, outgoing: Outgoing): void {
    const { host } = this;
    if (to !== host.self) return host.rpc.send(to, outgoing);
    const reply = host.answerLocally(outgoing.message as PolicyRequest);
    if (reply !== null) host.rpc.deliver(to, reply);
  }
}
