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

/** Optional extra analyses for a run of programs. Each takes time, and none changes the run. */
export interface Extras {
  /** Whether to carry out the built-in checks that only warn. */
  readonly warns?: boolean | undefined;
  /** Whether to measure the coverage of the user's code. */
  readonly covers?: boolean | undefined;
  /**
   * Called after each pair of requests has been tested for races. @returns false to skip the remaining pairs
   */
  readonly afterPair?: ((result: Opaque<"result">) => boolean) | undefined;
}

export interface SentOperation {
  ended: { readonly answer: OperationAnswer; readonly atUs: number } | null;
}

/**
 * Hosts one run of a system whose machines run whole programs. Its clients are programs too. They have their
 * own machine and reach the others over the network, so they see what real clients see: a crash resets their
 * connections, and a partition makes them wait.
 */
export interface Host {
  /**
   * Replaces the usual detector for uses of real time and real randomness, because hosted programs cannot
   * access either.
   */
  readonly tripwire: Tripwire;
  readonly quiescence: Quiescence;
  /** The machine on which the client programs run. Null if they run outside the simulation. */
  readonly clientMachine: string | null;
  /** Creates a kernel that does not use virtual time, such as one for real processes. */
  createKernel?(options: KernelOptions): Kernel;
  /** Creates the object that pause faults act on, in place of a simulated processor. */
  readonly createProcessor?: CreateProcessor;
  /** Creates the object that disk faults act on, in place of a simulated disk. */
  readonly createDisk?: CreateDisk;
  /** Called once, before the machines start. */
  begin(kernel: Kernel, world: BuiltWorld): void | Promise<void>;
  /** Resolves when clients may begin. Called once, after the machines have started. */
  ready?(): Promise<void>;
  /** How long it takes from the start of a machine until `boot`. Default: 0. */
  startDelayUs?(machine: string, incarnation: number): number;
  boot(machine: MachineEnv): SystemNode;
  /** Sends SIGTERM to a program. Returns false if the machine runs none. */
  terminate(machine: string): boolean;
  /** Called when an incarnation of a machine has ended, for whatever reason. */
  crashed(machine: string): void;
  /**
   * Returns the node through which a client calls a machine, or null if clients cannot send to that machine
   * now.
   */
  through(machine: string): SystemNode | null;
  /** The programs that have ended by themselves, in time order. */
  endings?(): readonly ProgramEnding[];
  /** The hosts and ports that programs tried to reach, but that never existed during the run. */
  unreachable?(): readonly Unreachable[];
  contents?(): readonly BackendContents[];
  /** Returns the decoded calls after the run has ended, if invariants may read them. */
  calls?(): readonly Call[] | undefined;
  /** The step name by which a fault can target this journal entry, if any. */
  stepOf?(note: JournalNote): string | undefined;
  /** Called when the run is over. Ends all programs that still run. */
  end(): void | Promise<void>;
  /** Called last, even after an error. Shuts down the databases. */
  close?(): void;
}
