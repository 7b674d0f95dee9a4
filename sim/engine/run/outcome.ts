import type { RunEvidence } from "../contract/run-evidence.ts";
import type { HandSetChoices } from "../kernel/choices.ts";
import type { DiskStatistics } from "../world/disks/disk.ts";
import type { NetworkStatistics } from "../world/network/network.ts";
import type { Behaviour } from "./behaviour/behaviour.ts";
import type { RunRecord, Violation } from "../contract/invariant.ts";
import type { Plan } from "../contract/plan.ts";
import type { Work } from "./window-meter.ts";
import type { RunCoverage } from "../contract/code-coverage.ts";

export interface RunStatistics {
  /** Events that the kernel ran: arrivals, timers, operations, faults. */
  readonly eventCount: number;
  readonly virtualMs: number;
  readonly operations: {
    readonly total: number;
    readonly ok: number;
    readonly fail: number;
    readonly indeterminate: number;
    /** Operations of the plan that no client called before the run ended. Left out if there are none. */
    readonly unasked?: number;
  };
  readonly network: Readonly<NetworkStatistics>;
  /** The work in the measurement window. Only if the plan is a measurement. */
  readonly window?: Work;
  /** How many messages each machine received. */
  readonly arrivals: Readonly<Record<string, number>>;
  /** The CPU time of each machine. Only if the plan has CPU costs. */
  readonly cpuUs?: Readonly<Record<string, number>>;
  /**
   * How long clients were still affected after the last fault. Null if they were until the end. See
   * `recoveryUs`.
   */
  readonly recoveryUs: number | null;
  /** Names of the probes in the system's code that fired, sorted. */
  readonly probes: readonly string[];
  /** Totals over all machines. Zeros if machines store nothing on disk. */
  readonly disk: Readonly<DiskStatistics>;
  readonly crashCount: number;
  /** How many actions of incarnations that were over have been dropped. */
  readonly ghostCount: number;
}

export interface RateChange {
  readonly startMs: number;
  readonly endMs: number;
  readonly isRise: boolean;
}

/** How well a run does without faults and rate changes. The first three fields are shares. */
export interface ControlLevels {
  readonly failedReads: number;
  readonly failedWrites: number;
  readonly rejectedQueries: number;
  /** The 99th percentile of the time in the origin's queue. */
  readonly waitUs: number;
}

/** The result of a run. Equal plans and equal code give equal outcomes. */
export interface Outcome {
  /** With the times at which it ran: they are later than those given if the system starts slowly. */
  readonly plan: Plan;
  readonly record: RunRecord;
  readonly violations: readonly Violation[];
  /** What each guarantee was checked on. Runs of services have `record.tested` instead. */
  readonly evidence?: RunEvidence;
  readonly statistics: RunStatistics;
  /** From a companion run in which no write is overwritten or expires. Only if `lost-writes` is measured. */
  readonly probedWrites?: { readonly acknowledged: number; readonly lost: number };
  /** From a companion run without clients and faults. Only if an idle cost is measured. */
  readonly idle?: Work | undefined;
  /** From the scenario, since a plan may list only the due times. Added together with the companion runs. */
  readonly rateChanges?: readonly RateChange[];
  /** From a companion run without faults and rate changes. Only if a recovery is measured, and was not immediate. */
  readonly control?: ControlLevels;
  /** Which faults, messages and states occurred in the run. */
  readonly behaviour: Behaviour;
  /** Only of programs, and only if it was asked for. */
  readonly coverage?: RunCoverage;
  /** What became of the choices that the plan sets by hand. */
  readonly choices: HandSetChoices;
  /** A fingerprint of which events ran when and where. It does not depend on tracing. */
  readonly digest: string;
}
