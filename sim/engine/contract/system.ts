/** The contract between the simulator and a system under test. */
import type { RunEvidence } from "./run-evidence.ts";
import type { StepNames } from "../world/faults/when.ts";
import type { Range } from "../world/quantities/quantity-text.ts";
import type { MachineEnv, NetworkPort } from "../world/machines/machine-env.ts";
import type { CallSink } from "./call.ts";
import type { Extras, Host } from "./host.ts";
import type { ClockBounds, Invariant, Recovery, RoundTrips, RunRecord, Violation } from "./invariant.ts";
import type { BootOptions, MessageRole } from "./memory.ts";
import type { Plan } from "./plan.ts";
import type { Programs } from "./programs.ts";
import type { Workload } from "./workload.ts";
import type { Opaque } from "./opaque.ts";
import type { MessageWork } from "../world/machines/cpu-costs.ts";
import type { SystemNode } from "./system-node.ts";
import type { RunCoverage } from "./code-coverage.ts";

/**
 * A system under test. These six members are all that a run needs. Each interface that it extends is an
 * optional capability.
 */
export interface System extends Messaging, FaultTargets, Tuning, Checking, Loading, Hosting {
  readonly name: string;
  /** The subjects that a plan can test: replication policies or variants, each with its guarantees. */
  readonly policies: readonly SubjectGuarantees[];
  /** Draws the operations that clients send. */
  readonly workload: Workload;
  /** Starts one incarnation of a machine. Called at the start of the run and after each restart. */
  boot(machine: MachineEnv, plan: Plan, options?: BootOptions): SystemNode;
  /**
   * The machines that store replicas of a key, or null if the system does not say. For `names`, see
   * `KnownMembers`.
   */
  owners(key: string, plan: Plan, names?: readonly string[]): readonly string[] | null;
  /** Describes a frame for people who read a trace. It must not throw, whatever the bytes are. */
  describeFrame(frame: Uint8Array): unknown;
}

/** Lets the simulator tell messages apart, to delay them, aim faults at them and explain them. */
interface Messaging {
  /** The kinds of messages that machines send. A plan can give each its own latency. */
  readonly messages?: readonly string[];
  /**
   * The kinds among `messages` that are sent periodically, such as heartbeats, and so do not indicate
   * protocol progress.
   */
  readonly backgroundMessages?: ReadonlySet<string>;
  /**
   * The kind of message in a frame, one of `messages`, or null if it cannot be read. It is called for every
   * message, so it must be fast.
   */
  kindOf?(frame: Uint8Array): string | null;
  /**
   * The message kind that the policy itself assigned to a frame, or null. If the plan has the rule
   * `message-kinds`, the message has both this kind and the one from `kindOf`.
   */
  readonly ownKindOf?: (frame: Uint8Array) => string | null;
  /** Whether such a kind belongs to the system, and not to the policy. */
  readonly isReserved?: (message: { kind: string }) => boolean;
  /**
   * Returns a function that names each message of one run, so that `aimed` faults can target messages by
   * name. That function returns null for a message that such faults ignore.
   */
  readonly createMessageNamer?: () => (from: string, to: string | null, frame: Uint8Array) => string | null;
  /**
   * The work that a message causes, for calibrated CPU costs. Default: the kind from `kindOf`, without
   * records.
   */
  workOf?(frame: Uint8Array): MessageWork;
  /**
   * Classifies a frame as a request or a response, or returns null if it cannot be decoded. This is used for
   * systems whose nodes implement `recall`.
   */
  exchangeOf?(frame: Uint8Array): MessageRole | null;
  /**
   * Describes the system's events in words. Without this function, failure explanations show the raw data of
   * the events.
   */
  readonly tell?: DescribeEvent;
  /**
   * Connects a machine to its peers, for plans with `transport: "connections"`. Without this function
   * machines always send messages, unless the system itself opens connections with `machine.sockets`.
   */
  connect?(machine: MachineEnv, plan: Plan): NetworkPort;
}

/** The places inside a system at which faults can be injected, and the faults that it tolerates. */
interface FaultTargets {
  readonly hooks?: SystemHooks;
  /** The names of all background processes that machines may run. */
  readonly processes?: readonly string[];
  /** The states that machines report, as `aspect state`. A fault can wait for one. */
  readonly states?: readonly string[];
  /**
   * The state changes, written as `aspect before>after`, that every campaign with faults is expected to
   * cover.
   */
  readonly stateChanges?: readonly string[];
  /**
   * Whether the system keeps its guarantees if this machine loses synced data in this way. If not, the
   * machine only crashes. Default: it does, within the fault budget.
   */
  readonly survives?: (loss: DataLoss, machine: string) => boolean;
  /**
   * Whether all nodes implement `hasRecovered`. If so, faults that are triggered by a protocol step happen as
   * often as the system can survive. Otherwise the plan generator spaces them out by their maximum duration.
   */
  readonly tellsRecovery?: boolean;
  /**
   * Whether a sync covers only its own file or folder, and a blocking sync takes time and is subject to disk
   * faults. Default: no.
   */
  hasStrictSyncs?(plan: Plan): boolean;
  /** Whether clients postpone their operations while no machine is up. Default: no. */
  readonly clientsWait?: boolean;
  /**
   * Whether a run of this plan polls `SystemNode.status`, because one of its invariants reads the samples.
   */
  reportsStatus?(plan: Plan): boolean;
}

interface Tuning {
  /**
   * Intervals and durations that a plan's `timing` may set, by name, each with a sentence that explains it.
   */
  readonly timings?: Readonly<Record<string, string>>;
  /** Thresholds that a plan's `thresholds` may set, by name, each with a sentence that explains it. */
  readonly thresholds?: Readonly<Record<string, string>>;
  /** The defaults of the timings and thresholds that measures depend on, by their paths in a scenario. */
  readonly defaults?: Readonly<Record<string, string | number>>;
  /** Protocols that a plan's `protocol` may select, by name, each with a sentence that explains it. */
  readonly protocols?: Readonly<Record<string, string>>;
  /**
   * Extreme settings that make rare code paths common, such as one-record pages and short intervals. The
   * system must keep its guarantees with all of them. Scenarios with `worlds: small` draw them.
   */
  readonly smallWorld?: SmallWorld;
  /**
   * Counts hits and unexplained misses, for a system whose reads may miss. Runs with such misses and no hit
   * fail as untested.
   */
  readonly countHits?: (run: RunRecord) => Pick<RunEvidence, "hits" | "unexplainedMisses">;
  /** Whether the system has expensive monitors, which it leaves out of a plan with `monitors: "basic"`. */
  readonly samplesMonitors?: boolean;
  /** The parameters that the policy or variant has in this plan. Default: those that `plan.policy` names. */
  parametersOf?(plan: Plan): SubjectParameters;
  /** Chooses the `rules` for a newly drawn plan. Default: none. */
  readonly rulesOf?: (plan: Plan) => Plan["rules"];
  /** The wall time at the start of each run. Default: `WALL_START_MS`. */
  readonly wallStartMs?: number | undefined;
}

interface Checking {
  /** The invariants that can be checked. Default: those of the registry. */
  readonly invariants?: readonly Invariant[];
  /**
   * Tells the `operations-end` invariant how to measure the deadlines of a plan's operations. By default,
   * each deadline counts from the operation's call.
   */
  recoveryOf?(plan: Plan): Recovery | undefined;
  /**
   * The clock errors that the plan's policy or variant tolerates. By default, it tolerates only those that
   * the plan declares.
   */
  clockBoundsOf?(plan: Plan): ClockBounds | undefined;
  /**
   * The machines without which a key's operations cannot succeed, for a policy or variant that declares
   * `needs: "primary"`. Default: the key's first replica.
   */
  readonly primaries?: (key: string, plan: Plan) => readonly string[];
}

/** The capabilities of a system that loads code from files. */
interface Loading {
  /**
   * Loads what this plan needs, such as a large module. It is awaited before each run of the plan, while real
   * I/O is still allowed. The outcome must not depend on whether an earlier run has loaded the same.
   *
   * @throws UnavailableCodeError
   */
  prepare?(plan: Plan): Promise<void> | void;
  /**
   * Returns the same system with a policy of the user added, named by the file's path. Left out if the system
   * takes no policies.
   *
   * @param module the exports of the file
   * @throws SubjectFileError
   */
  withPolicy?: (file: string, module: object) => System;
  /**
   * Returns the same system with other releases added. `boot` finds the name of the one to run in
   * `machine.release`. Omitted if the system supports no releases.
   *
   * @param builds the loaded releases, by name
   * @param subject the policy or variant under test, which every release must have
   * @throws ReleaseError
   */
  withReleases?: (builds: ReadonlyMap<string, LoadedRelease>, subject: string) => System;
  /** Notes for the user on how the system was loaded, such as files that were skipped. One line each. */
  readonly notes?: readonly string[];
  /**
   * Set if the system would be tested less thoroughly than its file demands. The text says why, and what to
   * do. Campaigns then refuse to run, but replays do not.
   */
  readonly shortfall?: string | undefined;
}

/**
 * The capabilities of a system whose machines run whole programs. Systems whose nodes are started by `boot`
 * use none of them.
 */
interface Hosting {
  /** The machines of the system, if a scenario cannot choose them. */
  readonly machines?: SystemMachines;
  /**
   * Creates the host of one run, which boots the machines in place of `boot`. @throws RangeError if the plan
   * has other machines
   */
  host?(plan: Plan, calls?: CallSink, extras?: Extras): Host;
  /** How to run the machines as real processes on this computer, if that is supported. */
  readonly programs?: Programs;
  readonly fitPlan?: FitPlan | undefined;
  /** Replaces the names of secrets in a saved plan by their values. */
  revealSecrets?(plan: Plan): Plan;
  /** The evidence against those invariants of a plan that cannot fail, whatever happens in its run. */
  readonly idleChecks?: ((plan: Plan) => RunEvidence | undefined) | undefined;
  /** Wraps the check of the invariants, to add findings to the record or to hide secrets in the result. */
  readonly checkRun?: (
    record: RunRecord,
    checkInvariants: (record: RunRecord) => readonly Violation[],
    host?: Host,
  ) => {
    record: RunRecord;
    violations: readonly Violation[];
    coverage?: RunCoverage;
    evidence?: RunEvidence;
  };
  /**
   * Support for trials: targeted tests whose plans are built from the requests that the system accepts, and
   * not from a scenario file.
   */
  readonly trials?: Opaque<"search", { pairPlan(...pair: unknown[]): Plan }>;
  /**
   * Called after two runs of one plan have differed. Names the cause if it lies outside of the code under
   * test, as in a real server.
   */
  outsideDivergence?(): string | null;
}

/**
 * Adapts a plan and its system before the run, for example by making the plan wait for programs that start
 * slowly. It may run other plans to do so.
 */
export type FitPlan = (
  plan: Plan,
  options: { readonly system: System; readonly isAborted?: ((nowUs: number) => boolean) | undefined },
) => Promise<{ readonly plan: Plan; readonly system: System }>;

/** An integer parameter of a policy or variant. */
export interface SubjectParameter {
  readonly name: string;
  /** A one-line description, for lists and error messages. */
  readonly summary: string;
  /** Names for the values 0, 1 and so on, as in `multi-paxos(reads=lease)`. */
  readonly names?: readonly string[] | undefined;
  readonly min: number;
  readonly maxFor: (replication: number) => number;
  readonly usualFor: (replication: number) => number;
  /** Whether the simulator's search tries other values than the default. Default: false. */
  readonly isDrawn?: boolean | undefined;
}

/** The parameter values of a policy or variant, by name. */
export type SubjectParameters = Readonly<Record<string, number>>;

/**
 * What a policy or variant needs to make progress: one machine, a majority, the first replica of the key with
 * a majority, or all machines.
 */
export const PROGRESS_NEEDS = ["one", "majority", "primary", "all"] as const;
export type Needs = (typeof PROGRESS_NEEDS)[number];

/**
 * The description and the guarantees of a subject, which is a replication policy or a variant of a system.
 */
export interface SubjectGuarantees {
  readonly name: string;
  readonly summary: string;
  /**
   * The invariants that the policy or variant guarantees. A violation of any other invariant is reported as a
   * measurement, not as a failure.
   */
  readonly promises: readonly string[];
  /**
   * Conditional guarantees. Each key names a probe (a hook that reports a rare event), and its value lists
   * the invariants that hold as long as that probe has not fired.
   */
  readonly promisesUntil?: Readonly<Partial<Record<string, readonly string[]>>>;
  /**
   * True if operations may keep failing after all faults have ended. Otherwise that is a failure, even if
   * `promises` does not list `operations-end`.
   */
  readonly mayStopForGood?: boolean | undefined;
  /**
   * The faults that the policy or variant tolerates. With more faults than these, its guarantees no longer
   * hold.
   */
  readonly faultBudget?: {
    /**
     * The largest share of lost messages at which the guarantees that depend on delivery still hold. Default:
     * any.
     */
    readonly lossMax?: number;
    /**
     * Which machines the policy or variant needs to make progress. By default, it needs all replicas of a key
     * except for as many as `ownersLost` returns.
     */
    readonly needs?: Needs;
    /**
     * How many replicas of a key may be out of reach while operations on the other machines still succeed.
     * Default: 0.
     */
    readonly ownersLost?: (replication: number, parameters?: SubjectParameters) => number;
    /**
     * How many replicas, whichever they are, must be up for reads and for writes. Default: all but
     * `ownersLost`.
     */
    replicasNeeded?(replication: number, parameters: SubjectParameters): { read: number; write: number };
  };
  /**
   * The maximum number of round trips that each operation needs in the absence of faults. Default: unknown.
   */
  readonly roundTrips?: RoundTrips | undefined;
  readonly parameters?: readonly SubjectParameter[];
  /** The timing for which a scenario's `timing.failoverMs` stands. Default: none. */
  failoverTiming?(failoverMs: number, thresholds: object): Readonly<Record<string, number>>;
  /** Which clocks may decide that a value has expired. Default: only wall clocks (`absolute`). */
  readonly ttlModes?: readonly ("absolute" | "relative")[];
  /**
   * The hook points and kinds of messages that can occur with this policy or variant. Default: all those of
   * the system.
   */
  readonly reach?: readonly string[];
  /**
   * The message kinds that the policy or variant defines itself, as `System.ownKindOf` returns them. Default:
   * unknown.
   */
  readonly messageKinds?: readonly string[] | undefined;
  /** The detours that the policy or variant has in addition to those of the system. */
  readonly detours?: HookPoints | undefined;
  /** The probes that the policy or variant has in addition to those of the system. */
  readonly probes?: HookPoints | undefined;
  /** The optional features that the policy or variant supports. Each defaults to true. */
  readonly supports?: Readonly<Partial<Record<"membershipChanges" | "diskLoss" | "clockFaults", boolean>>>;
  /** The invariants that its other declarations rule out. The default output omits their violations. */
  readonly cannotMeet?: readonly string[] | undefined;
  /** Why the nodes reject every membership change, if they do. Completes "because ...". */
  readonly rejectsChanges?: string | undefined;
  /**
   * Where the policy or variant can keep its data: in memory, or in a write-ahead log (`journal`). Default:
   * both.
   */
  readonly durability?: readonly ("memory" | "journal")[];
  /** Computes the guarantees for non-default parameters, if they differ from `promises`. */
  readonly promisesOf?: (parameters: SubjectParameters, replication: number) => readonly string[];
}

/**
 * Points in the system's code at which the harness can intervene, by name, each with a sentence that explains
 * it.
 */
export type HookPoints = Readonly<Record<string, string>>;

/**
 * The hook points of a system. At a *detour* the code may take an unlikely but legal path. A *probe* reports
 * that something rare has happened. At a *crash point* the machine may crash.
 */
export interface SystemHooks {
  readonly detours: HookPoints;
  readonly probes: HookPoints;
  readonly crashpoints: HookPoints;
  /**
   * Maps a hook point to what it needs in order to be reached: `changes` or `ttl` in the scenario, or the
   * name of a policy or variant parameter that must be above 0.
   */
  readonly needs?: Readonly<Partial<Record<string, string>>>;
}

/**
 * The ranges from which a scenario with `worlds: small` draws the system's settings for each seed, by name.
 * Times are in milliseconds.
 */
export interface SmallWorld {
  readonly timing: Readonly<Record<string, Range>>;
  readonly thresholds: Readonly<Record<string, Range>>;
  /**
   * The thresholds whose values may make the system depend on every member. They keep their defaults in runs
   * that lose a member permanently.
   */
  readonly needAllMembers?: readonly string[];
  /**
   * Whether the system can measure TTLs on monotonic clocks. If so, some runs of a scenario with
   * `worlds: small` turn that mode on.
   */
  readonly hasRelativeTtl?: boolean;
  /** Realistic names for machines and keys, which some seeds use in place of n1, s1 and k1. */
  readonly names?: { readonly machines: readonly string[]; readonly keys: readonly string[] };
}

/** A trace event whose data format only the system knows. */
export interface SystemEvent {
  /** Whether `data` is a message, in the form that `describeFrame` returns, or a journal entry. */
  readonly kind: "message" | "journal";
  readonly data: unknown;
}

/**
 * Describes an event of the system in the explanation of a failure, as a phrase that follows the name of a
 * machine or "receives". Examples: "the request to store k1", "answers from its own memory". Returns null for
 * events that explain nothing.
 */
export type DescribeEvent = (event: SystemEvent) => string | null;

export interface LoadedRelease {
  readonly path: string;
  readonly version?: string | undefined;
  /** The exports of the release's module. */
  readonly module: object;
}

export interface SystemMachines {
  readonly services: readonly string[];
  /** Stubs of third-party services. Faults can cut them off, but do not crash them. */
  readonly outside?: readonly string[];
  /** The machine on which the clients run. Faults never crash it. */
  readonly clients: string;
  /** The machines of each program that has several instances. */
  readonly replicas?: readonly (readonly string[])[];
  /**
   * The machine that the `scale-out` scenario adds as a second instance of the first service. Set only if no
   * program has several instances.
   */
  readonly addedInstance?: string | undefined;
  /**
   * The clock drift that shipped scenarios apply, in parts per million. Default: each scenario's own value.
   */
  readonly clockDriftPpm?: number | undefined;
  /** Whether the machine file has a model or invariants. */
  readonly hasOwnChecks?: boolean;
}

/** Whether a program has three or more replicas, and so probably uses quorums. */
export function hasQuorums({ replicas = [] }: Pick<SystemMachines, "replicas"> = {}): boolean {
  return replicas.some(({ length }) => length >= 3);
}

/**
 * The ways in which a fault destroys synced data: a machine restarts with an empty disk, or with a flipped
 * bit on it.
 */
export const DATA_LOSSES = ["disk-loss", "bit-rot"] as const;
export type DataLoss = (typeof DATA_LOSSES)[number];

/** The steps of these systems' protocols that a fault can wait for. */
export function stepNamesOf(systems: readonly Pick<System, "messages" | "hooks" | "states">[]): StepNames {
  const messages = systems.flatMap(({ messages: own = [] }) => own);
  const reaches = systems.flatMap(({ hooks, states = [] }) => [
    ...Object.keys(hooks?.probes ?? {}),
    ...states,
  ]);
  return { sends: messages, receives: messages, reaches };
}
