import type { Kernel, KernelOptions } from "../kernel/kernel.ts";
import type { Quiescence } from "../kernel/quiescence.ts";
import type { Tripwire } from "../kernel/tripwire.ts";
import type { JournalNote, MachineEnv } from "../world/machines/machine-env.ts";
import type { CreateDisk } from "../world/disks/disk.ts";
import type { CreateProcessor } from "../world/machines/processor.ts";
import type { BuiltWorld } from "../world/world.ts";
import type { BackendContents, ProgramEnding, Unreachable } from "./invariant.ts";
import type { Call } from "./call.ts";
import type { SystemNode } from "./system-node.ts";
import type { Opaque } from "./opaque.ts";
import type { OperationAnswer } from "./workload.ts";

/** What a run of programs finds out besides its verdict. Each takes time, and none changes the run. */
export interface Extras {
  /** Whether to carry out the built-in checks that only warn. */
  readonly warns?: boolean | undefined;
  /** Whether to count what runs of the user's code. */
  readonly covers?: boolean | undefined;
  /** Called after each pair of a plan's trials. @returns false to end them there */
  readonly afterPair?: ((result: Opaque<"result">) => boolean) | undefined;
}

/** An operation that has been sent. */
export interface Sent {
  /** Null while it is open. */
  ended: { readonly answer: OperationAnswer; readonly atUs: number } | null;
}

/**
 * One run of a system whose machines run whole programs. Its clients are programs too. They have a machine of
 * their own and reach the others over the network, so they see what real clients see: a crash resets their
 * connections, and a partition lets them wait.
 */
export interface Host {
  /** Replaces the guards against real time and randomness, because such programs never reach either. */
  readonly tripwire: Tripwire;
  readonly quiescence: Quiescence;
  /** The machine on which the programs of the clients run. Null if they run outside of the world. */
  readonly clientMachine: string | null;
  /** Creates a kernel with another time than virtual time. */
  createKernel?(options: KernelOptions): Kernel;
  /** Creates what a pause acts on, if not a simulated processor. */
  readonly createProcessor?: CreateProcessor;
  /** Creates what faults of disks act on, if not a simulated disk. */
  readonly createDisk?: CreateDisk;
  /** Called once, before the machines start. */
  begin(kernel: Kernel, world: BuiltWorld): void | Promise<void>;
  /** Resolves when clients may begin. Called once, after the machines have started. */
  ready?(): Promise<void>;
  boot(machine: MachineEnv): SystemNode;
  /** Sends SIGTERM to a program. Returns false if the machine runs none. */
  terminate(machine: string): boolean;
  /** Called when an incarnation of a machine has ended, for whatever reason. */
  crashed(machine: string): void;
  /** Returns what a client uses to call a machine, or null if clients cannot send to that machine now. */
  through(machine: string): SystemNode | null;
  /** The programs that have ended by themselves, in time order. */
  endings?(): readonly ProgramEnding[];
  /** What programs tried to reach, and was never there. */
  unreachable?(): readonly Unreachable[];
  contents?(): readonly BackendContents[];
  /** After the end, if invariants may read them. */
  calls?(): readonly Call[] | undefined;
  /** The name by which a fault can aim at this note, if any. */
  stepOf?(note: JournalNote): string | undefined;
  /** Called when the run is over. Ends all programs that still run. */
  end(): void | Promise<void>;
  /** Called last, whatever has happened. Ends the databases. */
  close?(): void;
}
