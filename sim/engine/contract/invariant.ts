import { includesInternalChecks, type MonitorLevel } from "./monitor-level.ts";
import type { TimeSpan } from "../kernel/time-span.ts";
import type { ClaimsByKind } from "../world/machines/claims.ts";
import type { Gauge, IncarnationAccount } from "./accounts.ts";
import type { IncarnationAudit } from "./audit-ledger.ts";
import type { Call, CodeExcerpt } from "./call.ts";
import type { IncarnationHealth } from "./health-ledger.ts";
import type { History, Operation, TieRanks } from "./history.ts";
import type { KnownMembers } from "./members.ts";
import type { Plan } from "./plan.ts";
import type { ProgramReports } from "./program-reports.ts";
import type { Hit, StepKind } from "./program-steps.ts";
import type { Blocked, Route, Tested } from "./tested.ts";
import type { StatusSamples } from "./node-status.ts";
import type { Opaque } from "./opaque.ts";
import type { OriginRecord } from "./application.ts";

/** A key as one machine stored it when the run ended. */
export interface ReplicaEntry {
  readonly key: string;
  /** Equal for records with the same version and content, and different for all others. */
  readonly fingerprint: string;
  /** The stored value; null for a tombstone. */
  readonly value: string | null;
  /** Set if `value` only describes the record, so that the write and its expiry are unknown. */
  readonly isOpaque?: true | undefined;
  /** Another machine, whose clock is a little ahead, may have cleared the record away already. */
  readonly isEnding?: true | undefined;
  /** How long the value still lives here. Only where each machine has an expiry time of its own. */
  readonly remainingMs?: number | undefined;
}

export interface MachineEnd {
  readonly machine: string;
  readonly incarnation: number;
  readonly isUp: boolean;
  readonly bootedAtUs: number;
  readonly replicas: readonly ReplicaEntry[];
  /** The levels at rest: see `SystemNode.leftovers`. Left out if the system reports none, or was not at rest. */
  readonly leftovers?: readonly Gauge[] | undefined;
  /** See `SystemNode.isFull`. */
  readonly isFull?: boolean | undefined;
  /** Left out if the machine does not report it. */
  readonly members?: KnownMembers | undefined;
}

/** What a machine stored when the settle phase ended. Null if it was down. */
export interface SettledMachine {
  readonly machine: string;
  readonly replicas: readonly ReplicaEntry[] | null;
  /** As in `MachineEnd`. */
  readonly leftovers?: readonly Gauge[] | undefined;
  readonly isFull?: boolean | undefined;
}

/** One call of a client's loader, until it ended or the machine's incarnation did. */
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
  /** "with code 1", or "by SIGKILL". */
  readonly how: string;
  /** What it threw, or the error that it printed, or else its last line; empty for none. */
  readonly lastWords: string;
}

/** A host or a port that programs tried to reach, and that was not there at any time of the run. */
export interface Unreachable {
  readonly kind: "unknown-host" | "closed-port" | "never-listened";
  /** A sentence that names who tried, and what. */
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

/** A probe that ended promises of the subject: see `endedPromises`. */
export interface Excuse {
  readonly probe: string;
  readonly atUs: number;
}

export interface Rejection {
  readonly machine: string | null;
  readonly message: string;
}

/**
 * How many round trips each operation needs at most while nothing is wrong. `fill` stores what a loader gave.
 */
export interface RoundTrips {
  readonly get: number;
  readonly set: number;
  readonly delete: number;
  readonly touch: number;
  readonly fill: number;
  readonly compareAndSet?: number | undefined;
  /** What a change needs if its key was changed last through the same node. Default: as much as any other. */
  readonly again?: number | undefined;
  /** What a get may need besides, if it has to complete the write of somebody else. Default: 0. */
  readonly help?: number | undefined;
  /** How many replicas a get asks at most. Default: all of them. */
  readonly asked?: number | undefined;
}

/** How a subject counts deadlines, with the settings of one plan. */
export interface Recovery {
  /** A machine runs the operations on a key one after another, and the deadline of each counts from its turn. */
  readonly queuesByKey?: boolean;
  /** The protocol of the clients carries no deadline, so a machine gives each read and write that of the plan. */
  readonly hasOneDeadline?: boolean;
  /** @deprecated No check reads this or the following fields. A scenario bounds how long recovery takes with `expect`. */
  readonly boundMs?: number;
  readonly changeMs?: number;
  readonly givenUpChangeMs?: number;
  readonly retryMs?: number;
  readonly triesForMs?: number;
  readonly longCalls?: Readonly<Record<string, number>>;
}

/** What a run of a plan with `progress` has demanded of the system. */
export interface Progress {
  /** The ids of the operations that had to succeed. One that failed was the last of its attempts. */
  readonly demanded: ReadonlySet<string>;
  /** The machines that had to serve clients when the faults had ended. Left out if only the final reads had to succeed. */
  readonly quorum?: readonly string[];
  /** The fault that the other machines had meanwhile, if any. */
  readonly kept?: Plan["faults"][number] | null;
}

/** Everything that an invariant may know about a finished run. Only runs of programs have `ProgramReports`. */
export interface RunRecord extends Partial<ProgramReports> {
  /** With `progress`, this has the times at which the phases really ended, all operations that were called, and the kept fault. */
  readonly plan: Plan;
  readonly history: History;
  /** Only if the plan has an application. The history then has its calls to the system. */
  readonly origin?: OriginRecord | undefined;
  readonly progress?: Progress | undefined;
  /** False when all operations are about one thing, so that their keys say nothing. */
  readonly isKeyed?: boolean;
  /** See the field of the same name in `Workload`. */
  readonly standalone?: readonly string[] | undefined;
  /**
   * By how many microseconds a value may expire too early, as measured in this run. Left out if the plan's
   * `clockSkewMs` says it.
   */
  readonly expiryAllowanceUs?: number;
  /** The calls of loaders, in the order in which they began. */
  readonly loads: readonly Load[];
  /** What machines have reported about stored keys, such as evictions, in time order. Left out for real processes. */
  readonly keyEvents?: readonly { readonly event: string; readonly key: string; readonly atUs: number }[];
  /** How the commits and elections that machines have reported compare. Left out if they reported none. */
  readonly claims?: ClaimsByKind;
  /** Whether `term` faults have found leaders. It is `ambiguous` if two machines claimed one term. Left out without such faults. */
  readonly leadership?: "unseen" | "seen" | "ambiguous";
  /** The order of simultaneous calls and responses in `history`. Without it, they count as concurrent. */
  readonly tieRanks?: TieRanks;
  readonly audit: readonly IncarnationAudit[];
  /** What machines recorded about each other's health. Left out if the system records nothing. */
  readonly health?: readonly IncarnationHealth[];
  /** What happened on all disks together. It shows whether a disk fault had any effect. */
  readonly disks?: { readonly bytesWritten: number; readonly bitsFlipped: number };
  /** Only with `System.reportsStatus`. */
  readonly statuses?: StatusSamples;
  /** What machines counted, and how full they were. */
  readonly accounts: readonly IncarnationAccount[];
  /** When each incarnation that crashed did so, by `machine@incarnation`. */
  readonly crashedAtUs: ReadonlyMap<string, number>;
  readonly machines: readonly MachineEnd[];
  /** Left out if nobody looked. */
  readonly settled?: readonly SettledMachine[];
  /** The machines that must store `key`, or null if the subject has no fixed replicas. */
  readonly owners: (key: string) => readonly string[] | null;
  /** How many of them may be out of reach while operations on the other machines still succeed. Default: 0. */
  readonly ownersLost?: number | undefined;
  /** Left out if each deadline counts from its call. */
  readonly recovery?: Recovery | undefined;
  /** @deprecated What the subject states. No check reads it. */
  readonly failoverMs?: number | undefined;
  /** Left out if the subject does not say. */
  readonly roundTrips?: RoundTrips | undefined;
  readonly rejections: readonly Rejection[];
  /** Only for services with `recordsCalls`. */
  readonly calls?: readonly Call[] | undefined;
  /** What the built-in checks of programs have found, if they ran. */
  readonly checkFindings?: readonly Violation[];
  /** What a run of services has tested, and what kept it from more. Only runs with the built-in checks know that. */
  readonly tested?: Tested;
  /** Of services: which requests worked, and what the others got. */
  readonly routes?: readonly Route[] | undefined;
  readonly blocked?: Blocked;
  /** For a plan with trials: what came of each pair. */
  readonly pairs?: readonly Opaque<"result", { isUntested?: boolean; goneCall?: string }>[];
  /** Where aimed faults have hit. Left out if none has. */
  readonly hits?: readonly Hit[];
  /** The steps of programs until all faults end. Only if the plan has an aimed fault. */
  readonly steps?: readonly StepKind[];
  /** The faults of the plan that waited in vain for a step, a crash point or a process, and the operator faults that the budget held back. Left out if there are none. */
  readonly missedFaults?: Plan["faults"];
  /** What machines contradicted each other about. Left out if nobody has compared them. */
  readonly contradictions?: readonly string[];
  /** In time order. Left out if the machines run no programs. */
  readonly endings?: readonly ProgramEnding[];
  /** Left out if the machines run no programs. */
  readonly unreachable?: readonly Unreachable[];
  /** Read it with `mailsOf` and `objectsOf`. Left out if the machines run no programs. */
  readonly contents?: readonly BackendContents[];
  /** Read them with `rowsOf`, `documentsOf` and `replyOf`. Only simulated programs have them, and only within invariants. */
  readonly databases?: readonly FinalDatabase[];
  /**
   * How much of a time span a machine could use, in microseconds of its own monotonic clock. Time in which it
   * was paused or busy with earlier work does not count.
   */
  readonly ownTimeUs: (machine: string, fromUs: number, untilUs: number) => number;
  /**
   * How far a machine's monotonic clock went on in a time span, in microseconds, whether the machine could use the time
   * or not. Left out if that is the same as `ownTimeUs`.
   */
  readonly clockTimeUs?: (machine: string, fromUs: number, untilUs: number) => number;
  /**
   * When the network had a message under way for at least half of the clients' deadline, in time order. The
   * spans do not touch.
   */
  readonly longJourneys: readonly TimeSpan[];
  /** By operation: when its machine answered, after the client had given up. */
  readonly lateAnswersUs?: ReadonlyMap<string, number>;
  /**
   * How many messages have arrived since the settle phase ended, by the system's name for their kind. Left out if
   * nobody has counted them.
   */
  readonly sentWhenSettled?: ReadonlyMap<string | null, number> | undefined;
  /** What ended promises of the subject in this run, and when. Left out if nobody knows. */
  readonly excuses?: readonly Excuse[];
  readonly endUs: number;
}

/** A violation, as data. All reports are made from it. */
export interface Violation {
  readonly invariant: string;
  readonly key: string | null;
  /** One sentence that says what is wrong, with names and times. */
  readonly summary: string;
  /** The certificate: the few operations that cannot all be right, in time order. */
  readonly operations: readonly Operation[];
  /** Of a trial: the calls of its requests in their order, one line each. */
  readonly steps?: readonly string[] | undefined;
  /** What tells this bug from others, without values, times or lines. Default: the kinds of its operations. */
  readonly cause?: string | undefined;
  /** The request, pair of requests or job that a trial tested. */
  readonly route?: string | undefined;
  /** Of a trial: its `cause` in older baselines and plans, which identify findings by route. */
  readonly formerCause?: string | undefined;
  /** The line of the user's code that is nearest to the bug. */
  readonly source?: { readonly file: string; readonly line: number } | undefined;
  /** Of a trial: the lines around `source`, without secrets. */
  readonly code?: CodeExcerpt | undefined;
  /** Of a trial: what it has done to the service or its users. */
  readonly damage?: Opaque<"damage", string> | undefined;
  /** Of a trial: an observation that decides its severity in place of `damage`. */
  readonly impact?: Opaque<"impact", string> | undefined;
  /** Of a trial: the rule of its judge that it breaks, as the manual names it. */
  readonly rule?: string | undefined;
  /** Of a trial: what its plan has beyond that of its seed. */
  readonly suspect?: Opaque<"suspect", object> | undefined;
  /** The error that nobody has caught, or the last words of the program that has ended. */
  readonly error?: string | undefined;
  /** In a report of services: its run has another violation before it, so its command must name it. */
  readonly isLater?: boolean | undefined;
  /** Further facts a reader needs, one sentence each. */
  readonly notes: readonly string[];
  /**
   * What ended the subject's promise in this run: a probe that fired (see `endedPromises`), or
   * `LOSSY_NETWORK`, `OVER_BUDGET` or `REAL_TIME`.
   */
  readonly endedBy?: string;
}

/** How many operations could have violated an invariant. A check of stored data counts keys or machines instead. */
export interface Evidence {
  /** The operations that the check has judged. */
  readonly checked: number;
  /** The operations that it would have judged, but for an excuse such as eviction or an exceeded fault budget. */
  readonly waived: number;
  /** A fixed text that says why the check cannot see its data, and what to do. Runs that always waive it fail as untested. */
  readonly blindSpot?: string | undefined;
  /** Set if a search gave up, for the reason in `blindSpot`. A single such run makes the verdict untested. */
  readonly isUndecided?: true | undefined;
  /** Set if the check compares reports or declarations of the system. If the user requests it, it does not pass without any. */
  readonly needsReports?: true | undefined;
}

/** Whether an operation is among an invariant's `exemptOperations`, or ended after the guarantee did. */
export type IsWaived = (operation: Operation) => boolean;

export interface Invariant {
  readonly name: string;
  /** One line for `cache-sim list`. */
  readonly summary: string;
  /** True if a violation is a failure whatever the subject promises. */
  readonly isUnconditional?: boolean;
  /** True if a subject can promise it only while clocks are as accurate as the plan says. */
  readonly dependsOnClocks?: boolean;
  /** True if it must hold even after more replicas have lost their data than the fault budget allows. */
  readonly holdsAfterDataLoss?: boolean;
  /** True if a subject can promise it only while the network delivers enough of the repeated messages. */
  readonly dependsOnDelivery?: boolean;
  /**
   * True if cutting a run short can never cause a violation, because the invariant requires nothing of the
   * end. Shrinking may then end a plan early.
   */
  readonly isPrefixClosed?: boolean;
  /** True if it judges a healed system that has become quiet. A run waits until it holds, up to the plan's limit. */
  readonly isAtRest?: boolean;
  /** The invariant that has taken its place. Plans may still name it, and no new plan does by default. */
  readonly replacedBy?: string;
  /** True if a new plan has it only if its scenario names it. */
  readonly isOptIn?: boolean;
  /** True if it checks the implementation rather than a guarantee. A new plan has it if its scenario names it or asks for more `monitors`. */
  readonly isInternal?: boolean;
  /** True if plans that are drawn from a scenario leave it out. */
  readonly needsTrials?: boolean;
  /** True if it needs what only the simulator knows of machines, such as what they store. */
  readonly looksInside?: boolean;
  /** The operations that the check leaves out, such as misses in a system that evicts. Reports use this to agree with the check. */
  readonly exemptOperations?: (run: RunRecord) => readonly Operation[];
  /** True if a busy computer can break it in a run with processes. */
  readonly dependsOnSpeed?: boolean;
  /** The invariants that hold in every run in which this one does. */
  readonly implies?: readonly string[];
  /** Counts what `check` judges in a run, and what it excuses. By default, each run counts as one check. */
  readonly evidence?: (run: RunRecord, isWaived: IsWaived, waivedFromUs?: number) => Evidence;
  /** Pure: the same record gives the same violations in the same order. */
  check(run: RunRecord): readonly Violation[];
}

/** The names of the invariants that a new plan has by default. */
export function usualNames(
  invariants: readonly Pick<Invariant, "name" | "replacedBy" | "isOptIn" | "isInternal">[],
  monitors?: MonitorLevel,
): string[] {
  return invariants.flatMap(({ name, replacedBy, isOptIn, isInternal }) =>
    replacedBy === undefined && isOptIn !== true && (isInternal !== true || includesInternalChecks(monitors))
      ? name
      : [],
  );
}

export function warningsOf({ checkFindings = [], plan }: RunRecord): Violation[] {
  return checkFindings.filter(({ invariant }) => !plan.invariants.includes(invariant));
}
