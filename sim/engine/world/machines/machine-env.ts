/** What one incarnation of a machine gets from its world. */
import type { Clock } from "@phyxius/clock";
import type { MachineHooks } from "./hooks.ts";
import { lazyProperty } from "../lazy-property.ts";
import type { DiskPort } from "../disks/disk-port.ts";
import type { MachineTimers } from "../clocks/machine-clock.ts";
import type { SocketsPort } from "../sockets/port.ts";

/** The network as one machine sees it: datagrams, and resets of connections to a peer that has crashed. */
export interface NetworkPort {
  readonly self: string;
  readonly peers: readonly string[];
  send(to: string, frame: Uint8Array): void;
  onFrame(receive: (from: string, frame: Uint8Array) => void): void;
  onReset(callback: (peer: string) => void): void;
}

/** An entry that a machine wrote to its own journal. */
export interface JournalNote {
  readonly type: string;
  /** The system's number of the operation that it belongs to. Null for background work. */
  readonly operation: string | null;
  readonly edge: "start" | "end" | null;
  /** Further fields, for the trace only. */
  readonly data: unknown;
  /** Further fields for the harness: see `SystemNote` of the contract. */
  readonly [further: string]: unknown;
}

/** Everything that one incarnation of a machine may use. None of it works after the end of that incarnation. */
export interface MachineEnv {
  readonly id: string;
  /** The name that the program goes by in place of `id`, after the fault `new-name`. */
  readonly newName?: string | undefined;
  /** 1 for the first incarnation, and one more after each restart. */
  readonly incarnation: number;
  /** The release of the system that the machine runs: `present`, or the name of another one. */
  readonly release: string;
  readonly clock: Clock;
  /** The time of the run in microseconds, which no machine knows. Only for checks. */
  trueUs(): number;
  /** The timers behind the clock, for programs with a clock of their own. */
  readonly timers: MachineTimers;
  readonly network: NetworkPort;
  /** Connections, as the operating system offers them. Created when first used. */
  readonly sockets: SocketsPort;
  /** The disk. Its content survives the incarnation, unless a fault destroys it. Created when first used. */
  readonly disk: DiskPort;
  /** Uniform in [0, 1), from the plan's seed. */
  random(): number;
  /** Its program calculates for so many microseconds from now on, and does nothing else. Only the longest of several times counts. */
  keepBusy(us: number): void;
  readonly hooks: MachineHooks;
  /** Reports an entry of the machine's own journal to the harness. */
  journal(entry: JournalNote): void;
}

/** These add the parts of an environment that are created when they are first used. */
export const withSockets = lazyProperty("sockets");
export const withDisk = lazyProperty("disk");
