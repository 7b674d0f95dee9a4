/**
 * Sends and receives a node's messages. A request may have to wait before it is dispatched: for the write-ahead log if
 * there is one, and otherwise until the node may vote.
 */
import { createFailStop, type FailStop } from "../base/fail-stop.ts";
import { sizeOf } from "../base/hooks.ts";
import { Late } from "../base/late.ts";
import type { ReplyMessage } from "../base/messages.ts";
import type { QuorumCallHost } from "../replication/quorum/quorum-call.ts";
import type { WriteAhead } from "../replication/write-ahead.ts";
import { LONG_VALUES_CHARACTERS } from "../storage/store/heap-room.ts";
import { frameBytesMax } from "../wire/frame-bytes.ts";
import type { Rpc } from "../wire/transport/rpc.ts";
import { createConfigurationSync } from "./configuration-sync.ts";
import type { NodeContext } from "./context.ts";
import type { RequestDispatcher } from "./dispatch.ts";
import type { Knowledge } from "./knowledge.ts";
import { createRejectedFrames } from "./rejected-frames.ts";

export interface Messaging {
  readonly rpc: Rpc;
  readonly failStop: FailStop;
  /** Null for a node that keeps everything in memory. */
  readonly writeAhead: WriteAhead | null;
  /** Sends a delayed response, to a peer or to this node itself. */
  readonly reply: (to: string, response: ReplyMessage) => void;
  readonly answerLocally: QuorumCallHost["answerLocally"];
}

export function createMessaging(context: NodeContext, knowledge: Knowledge): Messaging {
  const { resolved, parts, clock, hooks, log, audit, cycles } = context;
  const { self, incarnation, membership, store, incarnations, catchUp } = knowledge;
  // RPC passes requests to the handlers below, which send their delayed responses through RPC.
  const lateRpc = new Late<Rpc>("RPC endpoint");
  const answer: RequestDispatcher = (from, request) => cycles.dispatch.get()(from, request);
  const reply: Messaging["reply"] = (to, response) => {
    const rpc = lateRpc.get();
    if (to === self) rpc.deliver(self, response);
    else rpc.send(to, rpc.encode(response));
  };

  const failStop = createFailStop((error) => {
    audit.emit({ type: "cache.node.failed", operation: null, error });
    // Stop sending at once, because the next response could be wrong.
    lateRpc.get().stop();
    void cycles.stop.get()();
  });
  const lateVotes = parts.createLateVotes({
    clock,
    membership,
    incarnations,
    catchUp,
    answer,
    isOpen: resolved.mustCatchUp && !resolved.hasForgotten,
    patienceMs: resolved.timing.retryMsMax,
    reply,
    onAwaited: () => cycles.arrival.get().ask(),
    hooks,
  });
  catchUp.onProgress(lateVotes.settle);
  const writeAhead =
    log &&
    parts.createWriteAhead({
      log,
      store,
      incarnation,
      incarnations,
      catchUp,
      membership,
      hooks,
      failStop,
      admits: (record) => cycles.policyNode.get().admits?.(record) ?? true,
      answer,
    });
  const serve: RequestDispatcher =
    writeAhead === null
      ? lateVotes.answer
      : (from, request) => writeAhead.serve(from, request, (response) => reply(from, response));
  const rpc = connect(context, knowledge, lateRpc, serve);
  lateRpc.bind(rpc);

  const answerLocally: Messaging["answerLocally"] = (request) => {
    const response = serve(self, request);
    return response === null ? null : rpc.inThisLife(response);
  };
  return { rpc, failStop, writeAhead, reply, answerLocally };
}

/** Creates the RPC endpoint on the node's transport. */
function connect(
  { options, resolved, parts, clock, hooks, state, audit }: NodeContext,
  { incarnation, incarnations, membership, fence }: Knowledge,
  lateRpc: Late<Rpc>,
  serve: RequestDispatcher,
): Rpc {
  const { transport } = options;
  const { limits, timing, clockDriftPpm } = resolved;
  const noteRejected = createRejectedFrames(state, audit.emit);
  const codec = parts.createCodec({ frameBytesMax: frameBytesMax(limits), formats: hooks.wireFormats });
  const currentIncarnation = (): number => lateRpc.get().incarnation;
  const link =
    resolved.ttlMode === "relative"
      ? parts.createRelativeLink({ transport, codec, clock, incarnation: currentIncarnation, clockDriftPpm })
      : { transport, codec };
  return parts.createRpc({
    transport: link.transport,
    codec: link.codec,
    incarnation,
    incarnations,
    membership,
    fence,
    longValues: {
      clock,
      charactersMax: LONG_VALUES_CHARACTERS,
      retryMs: timing.retryMs / 2,
      // A small part of the time for which a message may be in flight: see `IN_FLIGHT`.
      heldMsMax: Math.min(timing.deadlineMs, timing.graceMs / 32),
    },
    slotsMax: sizeOf(hooks, "callSlots"),
    onWork: hooks.onWork,
    onBehind: createConfigurationSync(clock, membership, () => lateRpc.get()),
    answer: serve,
    onRejected(from, problem) {
      noteRejected(from, problem);
      if (typeof problem !== "string" && (problem.kind === "clock" || problem.isCurable))
        ping(lateRpc.get(), incarnation, from);
    },
  });
}

/** With relative TTLs, nodes must have seen each other's clocks before they can exchange records. */
export function exchangeClocks(
  { options: { transport }, resolved }: NodeContext,
  { incarnation, incarnations }: Knowledge,
  { rpc }: Messaging,
): void {
  if (resolved.ttlMode !== "relative") return;
  for (const peer of transport.peers) ping(rpc, incarnation, peer);
  transport.onPeers?.((peers) => {
    for (const peer of peers) if (!incarnations.isMet(peer)) ping(rpc, incarnation, peer);
  });
}

/** Tells a peer this node's clock and wire format, as any message does. Nothing waits for the response. */
function ping(rpc: Rpc, incarnation: number, peer: string): void {
  rpc.send(peer, rpc.encode({ type: "ping", incarnation, request: rpc.nextRequest() }));
}
