/** What a survey of a system finds, before any trial. */
import type { Untested } from "../../engine/check/untested.ts";
import type { Plan, PlanOperation } from "../../engine/contract/plan.ts";
import type { SuspectTrial, TrialPair, Trials, TrialScenario } from "../../campaign/trials/trials.ts";
import type { SkippedRequest } from "../../campaign/trials/trial-tally.ts";
import type { Registry } from "../../engine/registry/registry.ts";
import type { Job } from "../../engine/registry/job.ts";
import type { System } from "../../engine/contract/system.ts";

/** All that a campaign needs from a system to search a scenario of trials. */
export interface TrialSearch {
  /** Why the system can run only trials, if so. */
  readonly onlyBecause?: string | undefined;
  /** Finds the pairs of requests to try, in a run without faults. @returns a text if there is nothing to search */
  findPairs(
    subject: string,
    scenario: TrialScenario,
    isAborted?: () => boolean,
    options?: SurveyOptions,
  ): Promise<TrialCatalog | FailedSurvey | string>;
  /** Why the searches would try fewer writes than the machine file expects, if they would. Reuses the survey of `findPairs`. */
  searchShortfall(subject: string, options?: SurveyOptions): Promise<string | undefined>;
  /** The job of a scenario, or why the system cannot be searched. */
  jobOf(registry: Registry, subject: string, scenario: TrialScenario): Promise<Job | string>;
  /** Searches all pairs, and yields the seeds to confirm. After each run, `onSearched` gets why it tested nothing, or null. */
  suspects(registry: Registry, job: Job, onSearched: (why: Untested | null) => void): AsyncIterable<number>;
  /** The small plan of one pair, which confirms a suspect. @throws RangeError for a seed that has no pair */
  pairPlan(subject: TrialSubject, catalog: TrialCatalog, seed: number, suspect?: SuspectTrial): Plan;
}

export interface TrialSubject {
  readonly system: System & { readonly withoutRecordedTime?: unknown };
  readonly policy: string;
}

/** All pairs that are worth trying in a system. Plain data. The pair at index 0 has seed 1. */
export interface TrialCatalog extends Omit<Trials, "pairs" | "isSearch"> {
  readonly scenario: TrialScenario;
  /** Only if trials begin after the first start: when that one is over. */
  readonly firstReadyMs?: number;
  readonly operations: readonly PlanOperation[];
  readonly pairs: readonly CatalogPair[];
  /** What is left out, and why. One line each. */
  readonly notes: readonly string[];
  readonly requests?: SurveyedRequests;
  readonly skipped?: readonly SkippedRequest[];
  /** The statements that write, and that no request of the survey has reached: see `unreachedWrites`. */
  readonly unreached?: readonly string[];
  /** The data on database servers whose changes the trials cannot see. */
  readonly uncaptured?: readonly string[];
  /** The routes that read and move a stored amount, and whose repeats never reached a limit. */
  readonly untestedLimits?: readonly string[];
  /** Only for the races of a recorded session. */
  readonly obligations?: readonly CatalogObligation[];
  /** Why the search could not start. It has no pairs then, and its first seed is an error. */
  readonly failure?: string;
  /** Its survey has left out operations or pairs, for want of time. */
  readonly isCut?: boolean;
  /** The number of the likeliest races, which come first. */
  readonly firstCount?: number;
  /** The catalog has only the likeliest races, because of `onlyFirstPairs`. */
  readonly isFirstStage?: boolean;
  /** With it, a search keeps the pairs that hold, each with the code that it ran. */
  readonly code?: CatalogCode;
}

/** A route with a table in which it reads a row and then writes it. */
export interface CatalogObligation {
  readonly request: string;
  readonly table: string;
  /** The pairs in which both requests touch the row. */
  readonly seeds: readonly number[];
  /** Why a rival is missing, if one is. */
  readonly why?: string | undefined;
}

export interface SurveyedRequests {
  /** The names and labels of the operations that have succeeded without faults. */
  readonly worked: readonly string[];
  /** The labels of all known writes, such as `POST /orders`. */
  readonly writes: readonly string[];
  /** The labels of the writes that were accepted and had an effect. Each of them gets a trial. */
  readonly searchable: readonly string[];
  /** The labels of the writes that were seen to change stored data or memory. */
  readonly effective?: readonly string[];
}

/** What a survey has seen of the user's code, as ids that change with it. */
export interface CatalogCode {
  /** A hash of the machines, their databases and their variables. */
  readonly system: string;
  /** Of the first start, the boot and the setup. */
  readonly shared: readonly string[];
  readonly byOperation: ReadonlyMap<string, readonly string[]>;
  /** The survey is from before an edit, and still holds. */
  readonly isRenewed?: boolean | undefined;
}

export interface SurveyOptions {
  /** Gives the catalogs their `code`. */
  readonly tracksCode?: boolean | undefined;
  /** The real time until the survey is given up. With it, the survey may leave out operations. */
  readonly leftMs?: (() => number) | undefined;
  /** Allows a catalog with only the likeliest races, which have the same seeds as in a whole one. */
  readonly onlyFirstPairs?: boolean | undefined;
}

/** The system had something to search, but did not come up, or accepted no request. */
export interface FailedSurvey {
  readonly failure: string;
}

export interface CatalogPair {
  readonly pair: TrialPair;
  /** The part of the setup that it needs. */
  readonly setup: readonly string[];
  readonly orderCount: number;
  /** The labels of the requests that it tests. Empty for a trial of a start or a job. */
  readonly routes?: readonly string[];
  /** It has held with the same code, so searches skip it. */
  readonly isUnchanged?: boolean;
}
