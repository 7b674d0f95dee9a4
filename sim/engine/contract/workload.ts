import type { Draw } from "../kernel/draw.ts";
import type { Kernel } from "../kernel/kernel.ts";
import type { World } from "../world/world.ts";
import type { OriginRecord } from "./application.ts";
import type { Data, Operation, RegisterView, ResultKind } from "./history.ts";
import type { Load } from "./invariant.ts";
import type { Plan, PlanOperation } from "./plan.ts";

/**
 * An operation as a client sends it to a machine. The clients of a system may add fields (see {@link
 * ClientSide}).
 */
export interface OperationRequest {
  /** The name of the operation. */
  readonly f: string;
  readonly key: string;
  readonly input: Data;
  /** How long the system may take to answer. */
  readonly deadlineMs: number;
  /** Only in trials, which have two users. */
  readonly user?: number | undefined;
}

/** The answer of a machine. A system may add fields for its clients. */
export interface OperationAnswer {
  readonly result: ResultKind;
  /** What the operation returned; null by default. */
  readonly output?: Data;
  readonly error: string | null;
  /** The system's own client has given up at the deadline. */
  readonly isTimedOut?: boolean;
  /** For a getOrLoad that missed: the value that a loader returned. */
  readonly loaded?: string | undefined;
}

/** A call from an application to the system. The loader of a getOrLoad calls `load`, which queries the origin from a machine. */
export interface LoadingOperation extends PlanOperation {
  load?: (machine: string) => Promise<void>;
}

/** One client's turn in a round: when it acts, and what the operation may depend on. */
export interface Turn {
  /** What the operation should do if it has several parts, as a transaction has. By default, that is drawn too. */
  readonly scope?: "writes-all" | "writes-one" | "reads-all" | undefined;
  /** The name of the operation, such as `c1#7`, unique in the run. */
  readonly id: string;
  readonly client: string;
  /** Counted from 1. */
  readonly number: number;
  readonly atMs: number;
  /** The source of everything random in the operation. */
  readonly draw: Draw;
  /** All rounds of the run, in order. This turn belongs to `rounds[number - 1]`. Empty if arrivals have a rate. */
  readonly rounds: readonly Round[];
  /** The name of the operation in the recorded trace, if there is one. */
  readonly recorded: string | undefined;
  /** The `workload` of the scenario. */
  readonly words: object;
}

/** A period in which each client acts once. */
export interface Round {
  readonly startMs: number;
  readonly lengthMs: number;
  /** True if all clients act within a few message delays. */
  readonly isBurst: boolean;
}

/** The name and input of an operation. */
export type Asked = Pick<PlanOperation, "f" | "input">;

/** What the clients of a system do. */
export interface Workload {
  /** False if all operations concern one object. All of them then have the first key of the scenario. */
  readonly isKeyed: boolean;
  /**
   * The operation that reads every key through every machine in the audit phase, without an input. Null for
   * none.
   */
  readonly audit: string | null;
  /** Operations that test something of their own, and never use the cluster or the policy of the run. */
  readonly standalone?: readonly string[];
  /** Only for a system that can stand in front of an origin. Returns undefined if the plan has no application. */
  createApplication?(kernel: Kernel, plan: Plan, world: World, call: MeasuredCall): Application | undefined;
  /** The machines that clients call. Default: all members. */
  readonly machines?: readonly string[];
  /** Chooses an operation. Pure: everything random comes from the turn. */
  draw(turn: Turn): Asked;
  /** True if `draw` may be called during the run, so that a long plan can have `traffic` in place of a list. */
  readonly drawsLazily?: boolean;
  /**
   * What a client of a healed quorum must get done, one operation after the other, on a key of its own. Each is repeated until it
   * succeeds. Without this, only the final reads show progress.
   *
   * @param id the name of the attempt, unique in the run
   */
  progress?(plan: Plan, id: string, draw: Draw): readonly Asked[];
  /** How to probe for lost writes. Without this, only the last write of each key can be checked. */
  readonly durabilityProbe?: {
    /** A write of the same value that is unconditional and never expires. Null if the operation stores no value. */
    write(operation: PlanOperation): Asked | null;
    /** The thresholds that limit capacity. Probes need more keys than the workload, so they run without these. */
    readonly capacityLimits: readonly string[];
  };
  /** The same workload, in which rare operations are as frequent as the others. */
  evened?(): Workload;
  /** Changes a plan that has just been drawn, for example to add a last operation. Pure. */
  complete?(plan: Plan): Plan;
  /** The id of an operation with a generous deadline. A run of programs ends soon after it, without waiting for `endMs`. */
  readonly endsWith?: string;
  /** Tries simpler inputs for an operation. The plan keeps the last one with which it still fails. */
  shrinkInput?(operation: PlanOperation, stillFails: (input: Data) => Promise<boolean>): Promise<void>;
  /** Says what is wrong with the operations of a plan. Without it, all are accepted. */
  problems?(operations: readonly PlanOperation[]): readonly OperationProblem[];
  /** Creates the clients of one run. Without it, clients send what the plan says and remember no answers. */
  clients?(operations: readonly PlanOperation[], nowUs: () => number): ClientSide;
}

export interface OperationProblem {
  /** The index of the operation that has the problem. */
  readonly index: number;
  /** The path within the operation, such as `["input", "ttlMs"]`. */
  readonly path: readonly (string | number)[];
  /** Whether the key at that path is wrong, or its value. */
  readonly at: "key" | "value";
  readonly message: string;
  /** True if the system could not even be called. */
  readonly isVoid?: true;
}

/** The clients of a system that remember answers, or that machines call back. */
export interface ClientSide {
  /** Operations that the given calls started without waiting for them. The history includes these too. */
  backgroundOperations?(calls: readonly Operation[]): Operation[];
  /**
   * Returns the request that an operation sends to a machine.
   *
   * @param onLate call it if the machine uses the request after the client may have given up
   */
  request(
    operation: PlanOperation,
    request: OperationRequest,
    machine: string,
    onLate: () => void,
  ): OperationRequest;
  answered(operation: PlanOperation, answer: OperationAnswer): void;
  machineCrashed(machine: string): void;
  /** What the trace records of a call, in addition to the client. */
  traceCall(operation: PlanOperation): object;
  /** What the trace records of an answer. */
  traceAnswer(answer: OperationAnswer): object;
  /**
   * What the history records of an operation, in addition to the client, the times and the input.
   *
   * @param request null if no machine was up
   */
  recorded(
    operation: PlanOperation,
    answer: OperationAnswer,
    request: OperationRequest | null,
  ): RegisterView & Pick<Operation, "output">;
  /** The calls of the clients' loaders. */
  loads(): readonly Load[];
}

/** Sends an operation that is due now. */
export type MeasuredCall = (
  planned: PlanOperation,
  done: (answer: OperationAnswer, recorded: Operation) => void,
) => void;

/** Turns the operations of a plan into calls to the system and queries to the origin. */
export interface Application {
  start(): void;
  /** Begins a request that is due now, and calls `done` when it has its response. */
  readonly request: (planned: PlanOperation, done: () => void) => void;
  /** Whether no request and no call to the system is open. */
  isIdle(): boolean;
  machineCrashed(machine: string): void;
  record(): OriginRecord;
}
