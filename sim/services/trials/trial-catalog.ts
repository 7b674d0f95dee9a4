/** Types for the catalog: the test cases that are found by probing a system, before any of them runs. */
import type { ObligationCount, TrialCounts } from "../../campaign/trials/count-schemas.ts";
import type { Untested } from "../../engine/check/untested.ts";
import type { Plan, PlanOperation } from "../../engine/contract/plan.ts";
import type { SuspectTrial, TrialScenario } from "../../campaign/trials/trials.ts";
import type { Registry } from "../../engine/registry/registry.ts";
import type { Job } from "../../engine/registry/job.ts";
import type { EntryKey } from "../../engine/files/disk-cache.ts";
import type { ResultOptions } from "../nodejs/files/cached-result.ts";
import type { System } from "../../engine/contract/system.ts";
import type { Trials, TrialPair } from "./plan-format.ts";

/** The interface through which a campaign runs a system's race, partial-failure and scale-out searches. */
export interface TrialSearch {
  /** Set if the system supports only these searches and no other scenarios, and gives the reason. */
  readonly onlyBecause?: string | undefined;
  /**
   * Finds the request pairs to test, in a run without faults. @returns a message if there is nothing to
   * search
   */
  findPairs(
    subject: string,
    scenario: TrialScenario,
    isAborted?: () => boolean,
    options?: SurveyOptions,
  ): Promise<TrialCatalog | FailedSurvey | string>;
  /**
   * Explains why the searches would test fewer writes than the machine file expects, if so. Reuses the
   * results of `findPairs`.
   */
  searchShortfall(subject: string, options?: SurveyOptions): Promise<string | undefined>;
  /** Returns the result of `compute` from disk if the system, and the files that it read, are unchanged. */
  cached?<T>(key: EntryKey, compute: () => Promise<T>, options: ResultOptions<T>): Promise<T>;
  /** The job of a scenario, or why the system cannot be searched. */
  jobOf(registry: Registry, subject: string, scenario: TrialScenario): Promise<Job | string>;
  /**
   * Yields the seeds of request pairs with suspected bugs. After each run, calls `onSearched` with why it
   * tested nothing, or null.
   */
  suspects(registry: Registry, job: Job, onSearched: (why: Untested | null) => void): AsyncIterable<number>;
  /**
   * Builds a minimal plan for one pair, to confirm a suspected failure. @throws RangeError for a seed that
   * has no pair
   */
  pairPlan(subject: TrialSubject, catalog: TrialCatalog, seed: number, suspect?: SuspectTrial): Plan;
}

export interface TrialSubject {
  readonly system: System & { readonly loadRules?: Readonly<Plan["rules"]> };
  readonly policy: string;
}

/** All request pairs worth testing in a system, as plain data. The pair at index 0 has seed 1. */
export interface TrialCatalog
  extends
    Omit<Trials, "pairs" | "isSearch" | "confirmed">,
    Pick<
      TrialCounts,
      "skipped" | "unreached" | "uncaptured" | "untestedLimits" | "unshared" | "ownInvariants"
    > {
  readonly scenario: TrialScenario;
  /**
   * When the system's first startup is complete. Set only if tests skip that startup by using its saved
   * state.
   */
  readonly firstReadyMs?: number;
  readonly operations: readonly PlanOperation[];
  readonly pairs: readonly CatalogPair[];
  /** One-line notes on what the search leaves out, and why. */
  readonly notes: readonly string[];
  readonly requests?: SurveyedRequests;
  /**
   * The routes that read a row and then write it, and so must be tested for races. Set only for recorded
   * sessions.
   */
  readonly obligations?: readonly CatalogObligation[];
  /**
   * Why the search could not start. If set, the catalog has no pairs, and its first seed reports an error.
   */
  readonly failure?: string;
  /** Set if operations or pairs were left out because the time budget ran out. */
  readonly isCut?: boolean;
  /** The groups of races at the start of `pairs` that can be searched before the survey is over. */
  readonly stages?: readonly CatalogStage[];
  /** Set if the survey is not over, so that `pairs` has only its stages so far. */
  readonly isPartial?: boolean;
  /**
   * Fingerprints of the user's code. If set, a search records each passing pair with the code that it ran.
   */
  readonly code?: CatalogCode;
  /** Set if results are stored for, and taken from, other commands that continue the same search. */
  readonly searchId?: string;
}

/** What a survey learns about a service that applies to all of its trials. */
export type Learnt = Pick<
  Trials,
  "ignoredTables" | "bookkeeping" | "refusals" | "storedReads" | "keepsSetup" | "recording"
>;

export interface CatalogStage {
  readonly lastSeed: number;
  /** The plans of the stage's pairs use this instead of the catalog's fields, which the survey may extend. */
  readonly learnt: Learnt;
}

export interface CatalogObligation extends Pick<ObligationCount, "request" | "table" | "why"> {
  /** The seeds of the pairs in which both requests touch the row. */
  readonly seeds: readonly number[];
}

export interface SurveyedRequests {
  /** The names and labels of the operations that have succeeded without faults. */
  readonly worked: readonly string[];
  /** The labels of the requests that the service accepted without faults, but that had no effect. */
  readonly withoutEffect?: readonly string[];
  /** The labels of all known writes, such as `POST /orders`. */
  readonly writes: readonly string[];
  /** The labels of the writes that were accepted and had an effect. Each of them is tested. */
  readonly searchable: readonly string[];
  /** The labels of the writes that were seen to change stored data or memory. */
  readonly effective?: readonly string[];
}

/**
 * Fingerprints of the user code that ran while the request pairs were listed, used to detect later changes to
 * that code.
 */
export interface CatalogCode {
  /** A hash of the machines, their databases and their variables. */
  readonly system: string;
  /** The fingerprints of the code that ran during the first start, the boot and the setup. */
  readonly shared: readonly string[];
  readonly byOperation: ReadonlyMap<string, readonly string[]>;
  /** Set if the catalog predates a code edit but is still valid. */
  readonly isRenewed?: boolean | undefined;
}

export interface SurveyOptions {
  /** Whether to fill in each catalog's `code` field. */
  readonly tracksCode?: boolean | undefined;
  /** Returns the real time left for probing. If set, operations may be left out to meet the deadline. */
  readonly leftMs?: (() => number) | undefined;
  /** Receives the races listed so far. The survey waits meanwhile, and no run is in progress. */
  readonly onStage?: ((catalog: TrialCatalog) => Promise<void>) | undefined;
}

/**
 * Returned instead of the list of request pairs to test if the system did not start or accepted no request.
 */
export interface FailedSurvey {
  readonly failure: string;
}

export interface CatalogPair {
  readonly pair: TrialPair;
  /** The ids of the setup requests that the pair needs. */
  readonly setup: readonly string[];
  readonly orderCount: number;
  /** The labels of the requests under test. Empty when testing startup or a job. */
  readonly routes?: readonly string[];
  /** Set if the pair already passed with the same code, so that searches skip it. */
  readonly isUnchanged?: boolean;
}
