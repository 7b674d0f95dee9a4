import type { PendingCall, Rpc } from "../../../src/wire/transport/rpc.ts";
import type { Outgoing } from "../../../src/wire/transport/outgoing.ts";
import type { Message, ReplyMessage } from "../../../src/base/messages.ts";

/** Notified of what a policy sends by itself, and of the answers, before the policy hears of them. */
export interface Listener {
  sent(to: string, message: Message): void;
  answered(from: string, reply: ReplyMessage): void;
  /** The policy has dealt with the answer. */
  handled(): void;
  /** Nobody waits for answers to this request any more. */
  forgotten(request: number): void;
}

/** The same messages, to which somebody listens. */
export function overheard(rpc: Rpc, listener: Listener): Rpc {
  const messages = new WeakMap<Outgoing, Message>();
  const heard: Pick<Rpc, "encode" | "send" | "expect" | "forget"> = {
    encode(message) {
      const frame = rpc.encode(message);
      messages.set(frame, message);
      return frame;
    },
    send(to, frame) {
      const message = messages.get(frame);
      if (message !== undefined) listener.sent(to, message);
      rpc.send(to, frame);
    },
    expect(request, call) {
      const listening: PendingCall = {
        onReply(from, reply) {
          listener.answered(from, reply);
          call.onReply(from, reply);
          listener.handled();
        },
        onReset: (peer) => call.onReset(peer),
        onOutdated: (from) => call.onOutdated?.(from),
        onMove: () => call.onMove?.(),
      };
      rpc.expect(request, listening);
    },
    forget(request) {
      listener.forgotten(request);
      rpc.forget(request);
    },
  };
  // The incarnation of the node changes, so the rest is looked up when it is needed.
  return Object.assign(Object.create(rpc) as Rpc, heard);
}
