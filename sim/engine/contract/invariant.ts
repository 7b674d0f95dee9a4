import { includesInternalChecks, type MonitorLevel } from "./monitor-level.ts";
import type { TimeSpan } from "../kernel/time-span.ts";
import type { ClaimKind, ClaimsByKind } from "../world/machines/claims.ts";
import type { Gauge, IncarnationAccount } from "./counter-log.ts";
import type { IncarnationAudit } from "./audit-ledger.ts";
import type { Call, CodeExcerpt } from "./call.ts";
import type { IncarnationHealth } from "./health-ledger.ts";
import type { History, Operation, TieRanks } from "./history.ts";
import type { KnownMembers, UnmadeChange } from "./members.ts";
import type { BugIdentity, Plan } from "./plan.ts";
import type { ProgramReports } from "./program-reports.ts";
import type { Hit, StepKind } from "./program-steps.ts";
import type { Blocked, Route, Tested } from "./tested.ts";
import type { StatusSamples } from "./node-status.ts";
import type { Opaque } from "./opaque.ts";
import type { OriginRecord } from "./application.ts";
import type { KeptNote } from "./system-note.ts";

/** A key as one machine stored it when the run ended. */
export interface ReplicaEntry {
  readonly key: string;
  /** A fingerprint that is equal exactly for records with the same version and content. */
  readonly fingerprint: string;
  /** The stored value; null for a tombstone. */
  readonly value: string | null;
  /**
   * Set if `value` is only a description of the record rather than the written value, so that checks cannot
   * tell which write it came from or when it expires.
   */
  readonly isOpaque?: true | undefined;
  /**
   * Set if the record is about to expire, so that a machine whose clock is slightly ahead may have removed it
   * already.
   */
  readonly isEnding?: true | undefined;
  /** The value's remaining TTL on this machine. Set only if each machine keeps its own expiry time. */
  readonly remainingMs?: number | undefined;
}

export interface MachineEnd {
  readonly machine: string;
  readonly incarnation: number;
  readonly isUp: boolean;
  readonly bootedAtUs: number;
  readonly replicas: readonly ReplicaEntry[];
  /**
   * The resources that the node still held once it was idle: see `SystemNode.leftovers`. Omitted if the
   * system reports none, or was not idle.
   */
  readonly leftovers?: readonly Gauge[] | undefined;
  /** See `SystemNode.isFull`. */
  readonly isFull?: boolean | undefined;
  /** The machine's view of the membership, if it reports one. */
  readonly members?: KnownMembers | undefined;
}

/** The records that a machine stored when the settle phase ended. `replicas` is null if it was down. */
export interface SettledMachine {
  readonly machine: string;
  readonly replicas: readonly ReplicaEntry[] | null;
  /** The resources that the node still held once it was idle, as in `MachineEnd`. */
  readonly leftovers?: readonly Gauge[] | undefined;
  readonly isFull?: boolean | undefined;
}

/** One call of a client's loader function. It lasts until the loader returns or the machine crashes. */
export interface Load {
  /** The operation that the loader belongs to. */
  readonly operation: string;
  readonly machine: string;
  readonly key: string;
  readonly fromUs: number;
  /** `Infinity` if the loader was still running when the run ended. */
  readonly untilUs: number;
}

/** A program that exited without being asked to. */
export interface ProgramEnding {
  readonly machine: string;
  readonly atUs: number;
  /** How the program exited, such as "with code 1" or "by SIGKILL". */
  readonly how: string;
  /** The error that the program threw or printed, or else its last line of output. Empty if there is none. */
  readonly lastWords: string;
}

/** A host or a port that programs tried to reach, and that was not there at any time of the run. */
export interface Unreachable {
  readonly kind: "unknown-host" | "closed-port" | "never-listened";
  /** A sentence that says which program tried to reach which address. */
  readonly text: string;
}

/** What a backend held when the run ended. */
export interface BackendContents {
  readonly machine: string;
  readonly kind: string;
  readonly items: readonly unknown[];
}

/** A database that answers queries while invariants are checked. */
export interface FinalDatabase {
  readonly machine: string;
  readonly kind: string;
  readonly query: (request: unknown) => unknown;
}

/**
 * An event that the system reported (a probe), such as a failover, and that ended the guarantees which hold
 * only until then: see `endedPromises`.
 */
export interface Excuse {
  readonly probe: string;
  readonly atUs: number;
}

export interface Rejection {
  readonly machine: string | null;
  readonly message: string;
  /** The `file:line` in the user's code at which the error was thrown. */
  readonly place?: string | undefined;
}

/**
 * The maximum number of round trips that each operation needs in the absence of faults. `fill` stores a
 * loader's result.
 */
export interface RoundTrips {
  readonly get: number;
  readonly set: number;
  readonly delete: number;
  readonly touch: number;
  readonly fill: number;
  readonly compareAndSet?: number | undefined;
  /**
   * The round trips of a write whose key was last written through the same node. Default: as many as any
   * other write.
   */
  readonly again?: number | undefined;
  /** The extra round trips that a get may need to complete another client's write. Default: 0. */
  readonly help?: number | undefined;
  /** The maximum number of replicas that a get queries. Default: all of them. */
  readonly asked?: number | undefined;
}

/** Describes how the system measures operation deadlines under the settings of one plan. */
export interface Recovery {
  /**
   * True if a machine queues the operations on each key, and an operation's deadline counts from when it
   * leaves the queue.
   */
  readonly queuesByKey?: boolean;
  /**
   * True if the client protocol carries no deadline, so that machines use the plan's deadline for every read
   * and write.
   */
  readonly hasOneDeadline?: boolean;
}

/**
 * The liveness requirements that the system had to meet in a run. Only plans with a `progress` setting have
 * them.
 */
export interface Progress {
  /** The ids of the operations that had to succeed. For a retried operation, this is its last attempt. */
  readonly demanded: ReadonlySet<string>;
  /**
   * The machines that had to serve clients when the faults had ended. Left out if only the final reads had to
   * succeed.
   */
  readonly quorum?: readonly string[];
  /** The fault that stayed active on the machines outside the quorum, if any. */
  readonly kept?: Plan["faults"][number] | null;
  /**
   * True if the system does not guarantee `operations-end`, and so must only serve again once all faults have
   * ended.
   */
  readonly owesOnlyRecovery?: boolean;
  /** If such a system stalled during `kept`: when that fault ended and the clients tried again. */
  readonly retriedFromUs?: number;
}

/**
 * Everything that an invariant may know about a finished run. Only runs of programs have `ProgramReports`.
 */
export interface RunRecord extends Partial<ProgramReports> {
  /**
   * The plan of the run. If it has `progress`, it is updated with the actual phase times, all operations that
   * were called, and the fault that stayed active during the liveness check.
   */
  readonly plan: Plan;
  readonly history: History;
  /**
   * The requests that the simulated application served and its queries to the origin database, if the plan
   * has an application. `history` then holds the application's calls to the system under test.
   */
  readonly origin?: OriginRecord | undefined;
  readonly progress?: Progress | undefined;
  /** False if all operations act on a single object, so that their keys are meaningless. */
  readonly isKeyed?: boolean;
  /**
   * By how many microseconds a value may expire early, as measured in this run. Omitted if the plan's
   * `clockSkewMs` determines it.
   */
  readonly expiryAllowanceUs?: number;
  /**
   * By how many more microseconds a value may expire early or late, because clocks were further off than the
   * plan declares.
   */
  readonly clockErrorUs?: number;
  /**
   * The clock errors that the system tolerates. Omitted if it tolerates only those that the plan declares.
   */
  readonly clockBounds?: ClockBounds | undefined;
  /** The calls of loaders, in the order in which they began. */
  readonly loads: readonly Load[];
  /**
   * What machines have reported about stored keys, such as evictions, in time order. Left out for real
   * processes.
   */
  readonly keyEvents?: readonly { readonly event: string; readonly key: string; readonly atUs: number }[];
  /**
   * The commits and elections that machines have reported, compared across machines. Omitted if they reported
   * none.
   */
  readonly claims?: ClaimsByKind;
  /**
   * Whether sequences have seen a leader. `ambiguous` means that two machines claimed to lead the same term,
   * and `primary` that the key has a fixed leader. Omitted if the plan has no such faults.
   */
  readonly leadership?: "unseen" | "primary" | "seen" | "ambiguous";
  /** The order of simultaneous calls and responses in `history`. Without it, they count as concurrent. */
  readonly tieRanks?: TieRanks;
  readonly audit: readonly IncarnationAudit[];
  /** The health checks that machines recorded for each other. Omitted if the system records none. */
  readonly health?: readonly IncarnationHealth[];
  /** Totals over all disks, which show whether a disk fault had any effect. */
  readonly disks?: { readonly bytesWritten: number; readonly bitsFlipped: number };
  /** The polled status of each node. Set only if `System.reportsStatus` returns true. */
  readonly statuses?: StatusSamples;
  /** The counters and gauge peaks that each incarnation reported. */
  readonly accounts: readonly IncarnationAccount[];
  /** The time of each crash, keyed by `machine@incarnation`. */
  readonly crashedAtUs: ReadonlyMap<string, number>;
  readonly machines: readonly MachineEnd[];
  /** The machines' state before the final reads, if the driver inspected it. */
  readonly settled?: readonly SettledMachine[];
  /**
   * The machines that must store `key`, or null if the system under test does not assign keys to fixed
   * replicas.
   */
  readonly owners: (key: string) => readonly string[] | null;
  /**
   * How many of a key's owners may be unreachable while operations on the other machines still succeed.
   * Default: 0.
   */
  readonly ownersLost?: number | undefined;
  readonly replicasNeeded?: { readonly read: number; readonly write: number } | undefined;
  /** How the system measures deadlines. Omitted if each deadline counts from its call. */
  readonly recovery?: Recovery | undefined;
  /** The round trips per operation, if the system under test declares them. */
  readonly roundTrips?: RoundTrips | undefined;
  readonly rejections: readonly Rejection[];
  /** The decoded calls between programs. Set only for services with `recordsCalls`. */
  readonly calls?: readonly Call[] | undefined;
  /** The findings of the built-in checks for programs, if those checks ran. */
  readonly checkFindings?: readonly Violation[];
  /**
   * Which operations and kinds of bugs a run of services has exercised. Set only for runs with the built-in
   * checks.
   */
  readonly tested?: Tested;
  /** For services: which routes succeeded, and which error responses the others received. */
  readonly routes?: readonly Route[] | undefined;
  readonly blocked?: Blocked;
  /** For a plan that tests pairs of requests for races: the result of each pair. */
  readonly pairs?: readonly Opaque<"result", { isUntested?: boolean; goneCall?: string }>[];
  /** The program steps at which `aimed` faults were injected. Omitted if there were none. */
  readonly hits?: readonly Hit[];
  /**
   * The kinds of steps that programs took during the fault phase. Set only if the plan has an `aimed` fault,
   * which is injected at such a step.
   */
  readonly steps?: readonly StepKind[];
  /**
   * The planned faults that did not happen, because their step, crash point or process never occurred, or the
   * fault budget blocked them. Omitted if there are none.
   */
  readonly missedFaults?: Plan["faults"];
  /** Why a sequence that the scenario states did not take place as it is written. */
  readonly unmetPrecondition?: string;
  /** The first planned membership change that the system has rejected until the end. */
  readonly unmadeChange?: UnmadeChange;
  /**
   * Descriptions of the contradictions between machines that monitors found. Omitted if no monitor compared
   * them.
   */
  readonly contradictions?: readonly string[];
  readonly keptNotes?: readonly KeptNote[];
  /** The programs that exited unexpectedly, in time order. Omitted if the machines run no programs. */
  readonly endings?: readonly ProgramEnding[];
  /**
   * The addresses that programs tried to reach and that never existed. Omitted if the machines run no
   * programs.
   */
  readonly unreachable?: readonly Unreachable[];
  /**
   * The final contents of the backends, to be read with `mailsOf` and `objectsOf`. Omitted if the machines
   * run no programs.
   */
  readonly contents?: readonly BackendContents[];
  /**
   * The databases of simulated programs, to be queried with `rowsOf`, `documentsOf` and `replyOf`. Available
   * only inside invariants.
   */
  readonly databases?: readonly FinalDatabase[];
  /**
   * How much of a time span a machine could use, in microseconds of its own monotonic clock. Time in which it
   * was paused or busy with earlier work does not count.
   */
  readonly ownTimeUs: (machine: string, fromUs: number, untilUs: number) => number;
  /**
   * How far a machine's monotonic clock advanced in a time span, in microseconds, including time in which the
   * machine was paused or busy. Omitted if that is the same as `ownTimeUs`.
   */
  readonly clockTimeUs?: (machine: string, fromUs: number, untilUs: number) => number;
  /**
   * The periods in which some message was in flight for at least half the client deadline. They are disjoint
   * and in time order.
   */
  readonly longJourneys: readonly TimeSpan[];
  /** When each response came that arrived after its client had given up, by operation id. */
  readonly lateAnswersUs?: ReadonlyMap<string, number>;
  /**
   * How many messages of each kind have been sent and delivered since the settle phase ended. Omitted if the
   * driver did not count them.
   */
  readonly sentWhenSettled?: ReadonlyMap<string | null, number> | undefined;
  /**
   * The probes that ended conditional guarantees in this run, with their times. Omitted if probes were not
   * observed.
   */
  readonly excuses?: readonly Excuse[];
  readonly endUs: number;
}

/** A violation, as data. All reports are made from it. */
export interface Violation {
  readonly invariant: string;
  readonly key: string | null;
  /** One sentence that says what is wrong, with names and times. */
  readonly summary: string;
  /** The counterexample: the few operations that cannot all be right, in time order. */
  readonly operations: readonly Operation[];
  /**
   * For a trial (a targeted test of a service's requests): the calls that the requests made, in order, one
   * line each.
   */
  readonly steps?: readonly string[] | undefined;
  /**
   * The kind of violation, such as `two-leaders`. It takes the place of `operations` and `summary` in the
   * fingerprint, so that neither a seed nor a new wording changes that.
   */
  readonly failureCode?: string | undefined;
  /**
   * Like `failureCode`, if it also distinguishes this bug from others. A baseline then covers only this
   * cause. It has no values, times or line numbers.
   */
  readonly cause?: string | undefined;
  /** For a trial (a targeted test of a service): the request, pair of requests or job that it tested. */
  readonly route?: string | undefined;
  /**
   * For a trial (a targeted test of a service's request or job): the `cause` that older baselines and plans
   * saved for this violation. They identified findings by route.
   */
  readonly formerCause?: string | undefined;
  /** For a race or a partial failure: its cause, by which findings are grouped, accepted and verified. */
  readonly identity?: BugIdentity | undefined;
  /** For a trial: the lines whose writes did the damage, as FILE:LINE. To tell bugs apart, use `identity`. */
  readonly writeSites?: readonly string[] | undefined;
  /** The line of the user's code that is nearest to the bug. */
  readonly source?: { readonly file: string; readonly line: number } | undefined;
  /**
   * For a trial (a targeted test of a service's request or job): the source lines around `source`, without
   * secrets.
   */
  readonly code?: CodeExcerpt | undefined;
  /**
   * For a trial (a targeted test of a service's request or job): the damage that the bug did to the service
   * or its users.
   */
  readonly damage?: Opaque<"damage", string> | undefined;
  /**
   * For a trial (a targeted test of a service's request or job): an observed effect of the bug. If it is set,
   * it determines the severity instead of `damage`.
   */
  readonly impact?: Opaque<"impact", string> | undefined;
  /**
   * For a trial (a targeted test of a service's request or job): the name of the detection rule that was
   * violated, as it appears in the manual.
   */
  readonly rule?: string | undefined;
  /**
   * For a trial (a targeted test of a service's request or job): the data that is needed, besides the seed,
   * to rebuild its plan.
   */
  readonly suspect?: Opaque<"suspect", object> | undefined;
  /** The uncaught error, or the last output of the program that exited. */
  readonly error?: string | undefined;
  /**
   * In a report on services: true if another violation came earlier in the same run. The command that
   * reproduces this violation must then name it explicitly.
   */
  readonly isLater?: boolean | undefined;
  /** Set if this violation is a failure even though the system does not guarantee its invariant. */
  readonly isUnconditional?: true | undefined;
  /** Further facts a reader needs, one sentence each. */
  readonly notes: readonly string[];
  /**
   * Why the guarantee was waived in this run: the name of a probe that fired (see `endedPromises`), or
   * `LOSSY_NETWORK`, `OVER_BUDGET` or `REAL_TIME`.
   */
  readonly endedBy?: string;
}

/**
 * How many operations could have violated an invariant. A check of stored data counts keys or machines
 * instead.
 */
export interface Evidence {
  /** The number of operations that were checked. */
  readonly checked: number;
  /**
   * The number of operations that were exempt from the check, for a reason such as eviction or an exceeded
   * fault budget.
   */
  readonly waived: number;
  /**
   * A fixed message that says why the check lacked the data that it needs, and what to do. If every run sets
   * it, the invariant is reported as untested.
   */
  readonly blindSpot?: string | undefined;
  /**
   * Set if the check gave up its search, for the reason in `blindSpot`. One run with this flag is enough to
   * report the invariant as untested.
   */
  readonly isUndecided?: true | undefined;
  /**
   * Set if the check needs the system to report or declare something. If the user requested the check and no
   * such data exists, it does not pass.
   */
  readonly needsReports?: true | undefined;
}

/** The clock errors that a system tolerates. An omitted field means any error. */
export interface ClockBounds {
  /** How much wider than the plan's `clockSkewMs` the band of the wall clocks may be. */
  readonly extraSkewMs?: number;
  /**
   * Set if machines with a wrong wall clock follow the majority's time. Each such error of a minority,
   * however large, then moves an expiry by at most this much.
   */
  readonly outvotedErrorMs?: number;
  readonly driftPpm?: number;
}

/** Whether an operation is among an invariant's `exemptOperations`, or ended after the guarantee did. */
export type IsWaived = (operation: Operation) => boolean;

/** What an invariant declares about its violations, so that those of one bug can be grouped. */
export interface InvariantTraits {
  /** True if a violation is a failure even if the system under test does not guarantee this invariant. */
  readonly isUnconditional?: boolean;
  /** True if violations with different messages have different causes, as errors and assertions do. */
  readonly isIdentifiedByMessage?: boolean;
  /**
   * Stronger invariants, the strongest first. If a policy violates one of them too, both are one finding.
   */
  readonly symptomOf?: readonly string[];
}

export interface Invariant extends InvariantTraits {
  readonly name: string;
  /** One line for `cache-sim list`. */
  readonly summary: string;
  /**
   * True if the invariant can be guaranteed only while clocks are as accurate as the plan says. With
   * `indirectly`, it is waived only beyond the `clockBounds` of the system, and its check allows for
   * `clockErrorUs` where a value may have expired.
   */
  readonly dependsOnClocks?: boolean | "indirectly";
  /**
   * True if the invariant must hold even after more replicas have lost their data than the fault budget
   * allows.
   */
  readonly holdsAfterDataLoss?: boolean;
  /** True if the invariant can be guaranteed only while the network delivers enough retransmissions. */
  readonly dependsOnDelivery?: boolean;
  /**
   * True if cutting a run short can never cause a violation, because the invariant requires nothing of the
   * end. Shrinking may then end a plan early.
   */
  readonly isPrefixClosed?: boolean;
  /**
   * For a prefix-closed invariant: the only part of a run that the check depends on, so that a run may end
   * once that part is final. This is the history, or the first conflict between claims of one kind.
   */
  readonly decidedBy?: "history" | ClaimKind;
  /**
   * True if the invariant applies to a healed, quiescent system. A run waits until it holds, up to the plan's
   * time limit.
   */
  readonly isAtRest?: boolean;
  /**
   * The invariant that supersedes this one. Plans may still name this one, but new plans omit it by default.
   */
  readonly replacedBy?: string;
  /** True if a new plan includes this invariant only when its scenario or its subject names it. */
  readonly isOptIn?: boolean;
  /**
   * True if the invariant checks the implementation rather than a guarantee. New plans include it only if
   * their scenario names it or asks for more `monitors`.
   */
  readonly isInternal?: boolean;
  /**
   * True if the invariant applies only to trials (targeted tests of a service's requests), so that plans
   * drawn from a scenario omit it.
   */
  readonly needsTrials?: boolean;
  /**
   * True if the check needs the internal state of machines, such as their stored records, which only the
   * simulator can see.
   */
  readonly looksInside?: boolean;
  /**
   * The operations that the check leaves out, such as misses in a system that evicts. Reports use this to
   * agree with the check.
   */
  readonly exemptOperations?: (run: RunRecord) => readonly Operation[];
  /** True if a busy computer can cause a violation in a run on real processes. */
  readonly dependsOnSpeed?: boolean;
  /** The invariants that hold in every run in which this one does. */
  readonly implies?: readonly string[];
  /**
   * Counts the operations that `check` examines in a run, and those that it exempts. By default, each run
   * counts as one check.
   */
  readonly evidence?: (run: RunRecord, isWaived: IsWaived, waivedFromUs?: number) => Evidence;
  /**
   * Returns the violations in a run. It must be pure: the same record gives the same violations in the same
   * order.
   */
  check(run: RunRecord): readonly Violation[];
}

/** The names of the invariants that a new plan has by default. */
export function usualNames(
  invariants: readonly Pick<Invariant, "name" | "replacedBy" | "isOptIn" | "isInternal" | "needsTrials">[],
  monitors?: MonitorLevel,
): string[] {
  return invariants.flatMap(({ name, replacedBy, isOptIn, isInternal, needsTrials }) =>
    replacedBy === undefined &&
    isOptIn !== true &&
    needsTrials !== true &&
    (isInternal !== true || includesInternalChecks(monitors))
      ? name
      : [],
  );
}

export function warningsOf({ checkFindings = [], plan }: RunRecord): Violation[] {
  return checkFindings.filter(({ invariant }) => !plan.invariants.includes(invariant));
}
