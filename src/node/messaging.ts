/**
 * How a node's messages come and go: what it is asked waits until it may vote, and with a journal until what it confirms is on
 * disk.
 */
import type { WriteAhead, WriteAheadOptions } from "../replication/write-ahead.ts";
import type { RecordLog } from "../storage/wal/record-log.ts";
import type { FailStop } from "../base/fail-stop.ts";
import { NO_HOOKS, sizeOf } from "../base/hooks.ts";
import type { CacheEvent } from "../base/observe/events.ts";
import type { CacheOptions } from "./cache-options.ts";
import type { ResolvedOptions } from "./resolve-options.ts";
import type { QuorumCallHost } from "../replication/quorum/quorum-call.ts";
import type { Rpc } from "../wire/transport/rpc.ts";
import type { ReplyMessage } from "../base/messages.ts";
import type { RequestDispatcher } from "./dispatch.ts";
import { LONG_VALUES_CHARACTERS } from "../storage/store/heap-room.ts";
import { frameBytesMax } from "../wire/frame-bytes.ts";
import type { Knowledge } from "./knowledge.ts";
import { createConfigurationSync } from "./configuration-sync.ts";
import type { NodeParts } from "./parts.ts";
import { createRejectedFrames } from "./rejected-frames.ts";

export interface MessagingOptions {
  readonly parts: NodeParts;
  readonly options: CacheOptions;
  readonly resolved: ResolvedOptions;
  readonly knowledge: Knowledge;
  readonly log: RecordLog | null;
  readonly failStop: FailStop;
  readonly emit: (event: CacheEvent) => void;
  readonly answer: RequestDispatcher;
  /** Sends an answer that could not be given at once, to a peer or to this node itself. */
  readonly reply: (to: string, reply: ReplyMessage) => void;
  readonly admits: WriteAheadOptions["admits"];
  /** Somebody waits for this node's vote. */
  readonly onAwaited: () => void;
}

export interface Messaging {
  readonly rpc: Rpc;
  /** Null for a node that keeps everything in memory. */
  readonly writeAhead: WriteAhead | null;
  readonly answerLocally: QuorumCallHost["answerLocally"];
  /** Every message carries this node's clock, and what it speaks; nobody waits for the answer. */
  readonly ping: (peer: string) => void;
}

export function createMessaging(messaging: MessagingOptions): Messaging {
  const { parts, options, resolved, knowledge, log, failStop, emit, answer, reply } = messaging;
  const { clock, transport, hooks = NO_HOOKS } = options;
  const { incarnation, limits, timing, clockDriftPpm } = resolved;
  const { self, state, membership, store, incarnations, catchUp } = knowledge;

  const lateVotes = parts.createLateVotes({
    clock,
    membership,
    incarnations,
    catchUp,
    answer,
    isOpen: resolved.mustCatchUp && !resolved.hasForgotten,
    patienceMs: timing.retryMsMax,
    reply,
    onAwaited: messaging.onAwaited,
    hooks,
  });
  catchUp.onProgress(lateVotes.settle);
  const writeAhead =
    log === null
      ? null
      : parts.createWriteAhead({
          log,
          store,
          incarnation,
          incarnations,
          catchUp,
          membership,
          hooks,
          failStop,
          admits: messaging.admits,
          answer,
        });
  const noteRejected = createRejectedFrames(state, emit);
  const codec = parts.createCodec({
    frameBytesMax: frameBytesMax(limits),
    formats: options.hooks?.wireFormats,
  });
  const link =
    resolved.ttlMode === "relative"
      ? parts.createRelativeLink({
          transport,
          codec,
          clock,
          incarnation: () => rpc.incarnation,
          clockDriftPpm,
        })
      : { transport, codec };
  const rpc: Rpc = parts.createRpc({
    transport: link.transport,
    codec: link.codec,
    incarnation,
    incarnations,
    membership,
    fence: knowledge.fence,
    longValues: {
      clock,
      charactersMax: LONG_VALUES_CHARACTERS,
      retryMs: timing.retryMs / 2,
      // A small part of the time for which a message may be under way: see `IN_FLIGHT`.
      heldMsMax: Math.min(timing.deadlineMs, timing.graceMs / 32),
    },
    slotsMax: sizeOf(hooks, "callSlots"),
    witness: hooks.witness,
    onWork: hooks.onWork,
    onBehind: createConfigurationSync(clock, membership, () => rpc),
    answer:
      writeAhead === null
        ? lateVotes.answer
        : (from, request) => writeAhead.serve(from, request, (late) => rpc.send(from, rpc.encode(late))),
    onRejected(from, problem) {
      noteRejected(from, problem);
      if (typeof problem !== "string" && (problem.kind === "clock" || problem.isCurable)) ping(from);
    },
  });

  function ping(peer: string): void {
    rpc.send(peer, rpc.encode({ type: "ping", incarnation, request: rpc.nextRequest() }));
  }

  return {
    rpc,
    writeAhead,
    ping,
    answerLocally(request) {
      const own =
        writeAhead === null
          ? lateVotes.answer(self, request)
          : writeAhead.serve(self, request, (late) => rpc.deliver(self, late));
      return own === null ? null : rpc.inThisLife(own);
    },
  };
}
