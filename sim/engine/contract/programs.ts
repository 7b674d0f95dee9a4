import type { Plan, PlanOperation } from "./plan.ts";
import type { OperationAnswer, OperationRequest } from "./workload.ts";

/** One incarnation of a machine whose program is a process of this computer. */
export interface ProcessIncarnation {
  readonly machine: string;
  /** 1 for the first incarnation, and one more after each restart. */
  readonly incarnation: number;
  /** The machine's own folder. Its files survive the incarnation, unless a fault destroys the disk. */
  readonly folder: string;
  /** Aborted at the end of the incarnation. Clients then close their connections. */
  readonly signal: AbortSignal;
  /**
   * A free port of 127.0.0.1 for the program to listen on. The same name means the same port in all incarnations.
   *
   * @param name such as "clients"
   */
  readonly port: (name: string) => Promise<number>;
  readonly link: ProgramLink;
  /** The address of a SOCKS5 proxy through which the program reaches the other machines by their names. */
  readonly proxy: string;
  /**
   * An address at which the program reaches a port of another machine, for programs that know no proxy.
   *
   * @param port as the machine's {@link ProgramStart} names it in `listens`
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

/** @param machine the machine that the client asks */
export type Perform = (request: OperationRequest, machine: string) => Promise<OperationAnswer>;

/** What a program can tell the simulator, through `sim/experiments/real/link.ts`. */
export interface ProgramLink {
  /** Where the simulator listens for it. */
  readonly address: string;
  /** Whether the modules of the present program have been evaluated. */
  readonly isStarted: boolean;
  /** Whether it listens on any port. */
  readonly isListening: boolean;
  /** The ports on which it listens, as other machines name them. */
  readonly ports: ReadonlySet<number>;
  readonly perform: Perform;
}

/**
 * The inside of programs that follow the settings of a plan, such as its `timing`, and tell the simulator about
 * their hook points: see `sim/experiments/real/link.ts`.
 */
export interface ProgramInside {
  /**
   * Creates a reader of what one side of a connection between machines sends. For each piece it returns the
   * kinds of the messages that end in it.
   */
  messages(): (bytes: Uint8Array) => readonly string[];
  /** The background processes that a fault can make fail. */
  processes(plan: Plan): readonly string[];
}

/** Runs the machines of a system as processes of this computer. */
export interface Programs {
  /** Without it, nothing can happen inside a program, and members do not change. */
  readonly inside?: ProgramInside | undefined;
  /** Names that stand for several machines. */
  readonly groups?: Readonly<Record<string, readonly string[]>>;
  /** The machine whose program does the operations of all clients. Default: each machine has clients of its own. */
  readonly clientMachine?: string;
  /** The subject to run if nobody names one. */
  readonly usualPolicy?: string;
  /** Why the programs cannot run the plan at all, in one sentence. Null if they can. */
  problem?(plan: Plan): string | null;
  /** What the plan asks for and the programs cannot do, each as a few words. The rest of the plan is done. */
  limits?(plan: Plan): readonly string[];
  /**
   * The operation as clients can do it over the network. Null if they cannot: then it is done inside the program,
   * or left out if the simulator does not know the inside. Default: as it is.
   */
  adapt?(operation: PlanOperation, plan: Plan): PlanOperation | null;
  /** The plan with which the simulator comes closest to the programs. Default: the same. */
  simulated?(plan: Plan): Plan;
  start(incarnation: ProcessIncarnation, plan: Plan): ProgramStart | Promise<ProgramStart>;
  /** Whether a deployment ends the programs with SIGTERM first. Default: it kills them. */
  readonly isTerminated?: boolean;
  /** Whether the program answers clients. Time begins when all do. */
  isReady(incarnation: ProcessIncarnation): Promise<boolean>;
  /** Creates the clients of one incarnation. The function never rejects. */
  clients(incarnation: ProcessIncarnation, plan: Plan): Promise<Perform>;
}
