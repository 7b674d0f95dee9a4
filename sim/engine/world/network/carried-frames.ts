import type { Kernel } from "../../kernel/kernel.ts";
import type { Endpoint } from "./link.ts";
import type { NetworkPort } from "../machines/machine-env.ts";
import { machineNamed } from "../machines/machine-names.ts";
import { pushTo } from "../../kernel/collections.ts";

interface Sent {
  readonly frame: Uint8Array;
  /** The index of the sending event in the trace, or -1 if the run is not traced. */
  readonly event: number;
}

export interface FrameNotes {
  sent(machine: Endpoint, to: string, frame: Uint8Array): void;
  arrived(machine: Endpoint, frame: Uint8Array): void;
}

/**
 * Frames that a system sends to its peers over connections. They are traced and counted like messages, so
 * that invariants and pages treat both alike.
 */
export class CarriedFrames {
  private readonly kernel: Kernel;
  private readonly describe: (frame: Uint8Array) => unknown;
  private readonly notes: FrameNotes;
  /** The frames in flight on each link, in the order in which they were sent. */
  private readonly underWay = new Map<string, Sent[]>();

  constructor(kernel: Kernel, describe: (frame: Uint8Array) => unknown, notes: FrameNotes) {
    this.kernel = kernel;
    this.describe = describe;
    this.notes = notes;
  }

  /** Returns a port that does the same as the given one and also records the frames. */
  watch(machine: Endpoint, port: NetworkPort): NetworkPort {
    return {
      ...port,
      send: (to, frame) => {
        this.noteSent(machine, machineNamed(to), frame);
        port.send(to, frame);
      },
      onFrame: (receive) =>
        port.onFrame((from, frame) => receive(from, this.noteReceived(machine, machineNamed(from), frame))),
    };
  }

  private noteSent(machine: Endpoint, to: string, frame: Uint8Array): void {
    const { kernel } = this;
    const from = machine.id;
    const event = kernel.isTracing
      ? kernel.trace("net.send", from, { to, message: this.describe(frame) })
      : -1;
    this.notes.sent(machine, to, frame);
    pushTo(this.underWay, `${from}>${to}`, { frame, event });
  }

  /** @returns the same object that was sent, so that maps keyed by the frame still find it */
  private noteReceived(machine: Endpoint, from: string, frame: Uint8Array): Uint8Array {
    const { kernel } = this;
    const sent = this.underWay.get(`${from}>${machine.id}`) ?? [];
    const place = sent.findIndex((each) => Buffer.compare(each.frame, frame) === 0);
    // A connection keeps the order, so any earlier frame that has not arrived was lost with an earlier
    // connection.
    const [own] = sent.splice(0, place + 1).slice(-1);
    if (kernel.isTracing) {
      kernel.trace("net.deliver", machine.id, { from, message: this.describe(frame) }, own?.event);
    }
    this.notes.arrived(machine, frame);
    return own?.frame ?? frame;
  }
}
