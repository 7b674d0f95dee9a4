/** Requests and replies between the parts of near copies. A fuzzer decides which message arrives when, and how often. */
import type { PendingCall, Rpc } from "../../../../src/wire/transport/rpc.ts";
import { isReply, type Message, type RequestMessage } from "../../../../src/base/messages.ts";

export interface Letter {
  readonly from: string;
  readonly to: string;
  readonly message: Message;
}

/** The end of one incarnation of a node. */
export class NearLink {
  readonly rpc: Rpc;
  readonly calls = new Map<number, PendingCall>();
  /** The latest incarnation of each peer that it has heard of. */
  private readonly incarnations = new Map<string, number>();

  constructor(from: string, incarnation: number, post: (letter: Letter) => void) {
    let request = 0;
    this.rpc = {
      incarnation,
      nextRequest: () => ++request,
      encode: (message: Message) => message,
      send: (to: string, message: Message) => post({ from, to, message }),
      expect: (number: number, call: PendingCall) => void this.calls.set(number, call),
      forget: (number: number) => void this.calls.delete(number),
    } as unknown as Rpc;
  }

  /** Returns a request that the node must handle. What comes from a former incarnation, or is meant for one, is dropped. */
  receive({ from, message }: Letter): RequestMessage | null {
    if (message.incarnation < (this.incarnations.get(from) ?? 0)) return null;
    this.incarnations.set(from, message.incarnation);
    if (!isReply(message)) return message;
    if (message.requester === this.rpc.incarnation) this.calls.get(message.request)?.onReply(from, message);
    return null;
  }
}
