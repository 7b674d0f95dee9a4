/**
 * A trial sends two requests to a system that is up, in one order, and then puts its stored state back. The sequential orders of a
 * pair are the specification of its overlapping ones (Burckhardt et al., "Line-Up", PLDI 2010).
 */
import { z } from "zod";
import type { PlanOperation } from "./plan.ts";
import type { OperationAnswer } from "./workload.ts";

/** The scenario of trials, and the check that fails on their findings. */
export const RACES = "races";
export const NO_RACES = "no-races";
/** What is wrong, but does not fail a campaign. */
export const RACE_WARNING = "race-warning";

/** Of operations of the plan. */
const ids = z.array(z.string().min(1).max(128)).max(10_000);

const pairSchema = z.strictObject({
  /** Runs after the setup, and brings the system to where both requests succeed, or to a limit. */
  before: ids,
  requests: z.tuple([z.string(), z.string()]),
  /** These follow each trial, and show what clients see afterwards. */
  reads: ids,
  /** How long the work of the requests goes on after their answers. */
  settleMs: z.number().min(0).max(3_600_000),
  /** Two users who each act on their own data. Both go to one machine, and neither may see the other's data. */
  isPrivate: z.boolean().optional(),
  /** The programs keep effects in memory, so they restart for each trial. */
  restarts: z.boolean().optional(),
  /** The first request is also tried alone with slow calls, and in a burst. */
  isTriedAlone: z.boolean().optional(),
});

export const trialsSchema = z.strictObject({
  /** When the system is ready after its first start. */
  readyMs: z.number().min(0).max(3_600_000),
  setup: ids,
  pairs: z.array(pairSchema).max(10_000),
  /** Audit logs, and tables that background work writes. */
  ignoredTables: z.array(z.string()),
  /** A search only nominates suspects. Otherwise each is tried again from a new start, and judged. */
  isSearch: z.boolean().optional(),
});

export type Trials = z.infer<typeof trialsSchema>;
export type TrialPair = z.infer<typeof pairSchema>;

/** All pairs that are worth trying in a system. Plain data. The pair at index 0 has seed 1. */
export interface TrialCatalog extends Pick<Trials, "readyMs" | "setup" | "ignoredTables"> {
  readonly operations: readonly PlanOperation[];
  readonly pairs: readonly CatalogPair[];
  /** What is left out, and why. One line each. */
  readonly notes: readonly string[];
}

export interface CatalogPair {
  readonly pair: TrialPair;
  /** The part of the setup that it needs. */
  readonly setup: readonly string[];
  readonly orderCount: number;
}

export interface PairResult {
  /** The overlapping orders that were judged. */
  readonly orderCount: number;
  /** The sequential orders were refused, or did not repeat. */
  readonly isUntested?: boolean;
  readonly isSuspect: boolean;
  readonly warning?: string;
}

/** An operation that has been sent. */
export interface Sent {
  /** Null while it is open. */
  ended: { readonly answer: OperationAnswer; readonly atUs: number } | null;
}

/** Lets a host choose the operations of a run as it goes. */
export interface Driver {
  /** Calls the operation at this instant. Its id must be new. */
  send(operation: PlanOperation, machine: string): Sent;
  /** Lets virtual time pass. @throws AbortedError */
  wait(ms: number): Promise<void>;
}
