import type { Plan, PlanOperation } from "./plan.ts";
import type { OperationAnswer, OperationRequest } from "./workload.ts";

/** One incarnation of a machine whose program runs as a real process on this computer. */
export interface ProcessIncarnation {
  readonly machine: string;
  /** 1 for the first incarnation, and one more after each restart. */
  readonly incarnation: number;
  /** The machine's own folder. Its files survive the incarnation, unless a fault destroys the disk. */
  readonly folder: string;
  /** Aborted at the end of the incarnation. Clients then close their connections. */
  readonly signal: AbortSignal;
  /**
   * A free port of 127.0.0.1 for the program to listen on. The same name means the same port in all
   * incarnations.
   *
   * @param name such as "clients"
   */
  readonly port: (name: string) => Promise<number>;
  readonly link: ProgramLink;
  /** The address of a SOCKS5 proxy through which the program reaches the other machines by their names. */
  readonly proxy: string;
  /**
   * An address at which the program reaches a port of another machine, for programs that cannot use a proxy.
   *
   * @param port the port as the other machine's {@link ProgramStart} lists it in `listens`
   */
  readonly addressOf: (
    machine: string,
    port: number,
  ) => Promise<{ readonly host: string; readonly port: number }>;
}

/** How to start a program. */
export interface ProgramStart {
  readonly command: string;
  readonly args: readonly string[];
  /** Added to the environment of the simulator. A variable that is undefined is removed. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  /** The ports that other machines use, and for each the port of 127.0.0.1 on which the program listens. */
  readonly listens: Readonly<Record<number, number>>;
}

/** Performs a client operation. `machine` is the machine to which the client sends it. */
export type Perform = (request: OperationRequest, machine: string) => Promise<OperationAnswer>;

/**
 * The control connection through which a program reports to the simulator: see
 * `sim/experiments/real/link.ts`.
 */
export interface ProgramLink {
  /** The address at which the simulator listens for the program. */
  readonly address: string;
  /** Whether the currently running program has finished loading its modules. */
  readonly isStarted: boolean;
  /** Whether the program listens on any port. */
  readonly isListening: boolean;
  /** The ports on which the program listens, by the numbers that other machines use. */
  readonly ports: ReadonlySet<number>;
  readonly perform: Perform;
}

/**
 * Access to the internals of instrumented programs, which apply a plan's settings such as `timing`, and
 * report their hook points to the simulator: see `sim/experiments/real/link.ts`.
 */
export interface ProgramInside {
  /**
   * Creates a parser for one direction of a connection between machines. For each chunk of bytes, the parser
   * returns the kinds of the messages that the chunk completes.
   */
  messages(): (bytes: Uint8Array) => readonly string[];
  /** The names of the background processes that a fault can kill. */
  processes(plan: Plan): readonly string[];
}

/** Runs the machines of a system as real processes on this computer. */
export interface Programs {
  /**
   * Access to the programs' internals. Without it, no fault can act inside a program, and the membership
   * cannot change.
   */
  readonly inside?: ProgramInside | undefined;
  /** Host names that each resolve to several machines. */
  readonly groups?: Readonly<Record<string, readonly string[]>>;
  /**
   * The machine whose program does the operations of all clients. Default: each machine has clients of its
   * own.
   */
  readonly clientMachine?: string;
  /** The policy to run if the user names none. */
  readonly usualPolicy?: string;
  /** Why the programs cannot run the plan at all, in one sentence. Null if they can. */
  problem?(plan: Plan): string | null;
  /**
   * Describes in a few words each feature of the plan that the programs do not support. The rest of the plan
   * is run.
   */
  limits?(plan: Plan): readonly string[];
  /**
   * Converts an operation to one that clients can send over the network. With null, it is performed inside
   * the program, or omitted if `inside` is not set. Default: the operation is unchanged.
   */
  adapt?(operation: PlanOperation, plan: Plan): PlanOperation | null;
  /** Returns the plan with which a simulated run best matches the real programs. Default: the same plan. */
  simulated?(plan: Plan): Plan;
  start(incarnation: ProcessIncarnation, plan: Plan): ProgramStart | Promise<ProgramStart>;
  /** Whether a deployment ends the programs with SIGTERM first. Default: it kills them. */
  readonly isTerminated?: boolean;
  /** Whether the program serves clients. The run's clock starts when all programs do. */
  isReady(incarnation: ProcessIncarnation): Promise<boolean>;
  /** Creates the clients of one incarnation. The function never rejects. */
  clients(incarnation: ProcessIncarnation, plan: Plan): Promise<Perform>;
}
