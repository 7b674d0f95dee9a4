/**
 * A trial sends two requests to a system that is up, in one order, and then puts its stored state back. The sequential orders of a
 * pair are the specification of its overlapping ones (Burckhardt et al., "Line-Up", PLDI 2010). A request without faults, and no
 * request, are the specification of one that meets a fault; the second of its pair is its retry. One instance is the
 * specification of two.
 */
import { z } from "zod";

export const RACES = "races";
export const NO_RACES = "no-races";
export const PARTIAL_FAILURES = "partial-failures";
export const ALL_OR_NONE = "all-or-none";
export const NO_DUPLICATE_EFFECTS = "no-duplicate-effects";
export const SCALE_OUT = "scale-out";
export const SCALES_OUT = "scales-out";

/**
 * The scenarios of trials, which have no file. `checks` fail on their findings, and `warning` names what is wrong, but does not
 * fail a campaign. `unconfirmed` is the warning for a suspect that the run from boot does not show.
 */
export const TRIAL_SCENARIOS = {
  [RACES]: {
    story: "Two requests overlap, and must end as one of their sequential orders does.",
    subject: "races",
    seed: "a pair of requests",
    method: "in each order",
    checks: [NO_RACES],
    warning: "race-warning",
    unconfirmed: "unconfirmed-race",
  },
  // Before the faults, which would get the blame for what happens without them too.
  [SCALE_OUT]: {
    story: "The same requests go to one instance and to two, and clients must not notice a difference.",
    subject: "scale-out bugs",
    seed: "a sequence of requests",
    method: "on one instance and on two",
    checks: [SCALES_OUT],
    warning: "scale-out-warning",
    unconfirmed: "unconfirmed-scale-out-bug",
  },
  [PARTIAL_FAILURES]: {
    story: "A request meets a fault at one of its calls, and must have all of its effect or none.",
    subject: "partial failures",
    seed: "a place for faults",
    method: "with and without each fault",
    checks: [ALL_OR_NONE, NO_DUPLICATE_EFFECTS],
    warning: "partial-failure-warning",
    unconfirmed: "unconfirmed-partial-failure",
  },
} as const;

export type TrialScenario = keyof typeof TRIAL_SCENARIOS;
export type TrialCheck = (typeof TRIAL_SCENARIOS)[TrialScenario]["checks"][number];

export const isTrialScenario = (name: string): name is TrialScenario => Object.hasOwn(TRIAL_SCENARIOS, name);

/** The checks that a scenario judges by trials. None for a scenario with a file. */
export const trialChecksOf = (scenario: string): readonly string[] =>
  isTrialScenario(scenario) ? TRIAL_SCENARIOS[scenario].checks : [];

export const isTrialCheck = (name: string): name is TrialCheck =>
  name === NO_RACES || name === ALL_OR_NONE || name === NO_DUPLICATE_EFFECTS || name === SCALES_OUT;

/** A saved plan may have any name, so its pairs tell. */
export function scenarioOfTrials({ trials }: { readonly trials?: Trials | undefined }): TrialScenario {
  const { fault, sequence } = trials?.pairs[0] ?? {};
  return sequence !== undefined ? SCALE_OUT : fault === undefined ? RACES : PARTIAL_FAILURES;
}

/**
 * Those of a system's invariants that a scenario checks. A machine file that fails on duplicates, and does not know of partial
 * failures, expects every scenario to check them.
 *
 * @param scenario null for one with a file
 */
export function checkedIn(scenario: string | null, names: readonly string[]): string[] {
  if (scenario !== null) return names.filter((name) => trialChecksOf(scenario).includes(name));
  return names.filter(
    (name) => !isTrialCheck(name) || (name === NO_DUPLICATE_EFFECTS && !names.includes(ALL_OR_NONE)),
  );
}

/** The columns of the table of requests against faults. */
export const TRIAL_FAULTS = [
  "error",
  "reset",
  "slow",
  "kill",
  "SIGTERM",
  "retry",
  "redelivery",
  "read",
  "start",
  "away",
  "cold",
] as const;
export type TrialFault = (typeof TRIAL_FAULTS)[number];

/** One call of a request: the nth of its name, from 0. A late one may come from a worker, so other activities count too. */
const pointSchema = z.strictObject({ name: z.string(), nth: z.int().min(0), isLate: z.boolean() });
export type CallPoint = z.infer<typeof pointSchema>;

const faultSchema = z.union([
  /** `call`: it fails, breaks or is slow. `process`: its caller is killed, or gets SIGTERM. */
  z.strictObject({ kind: z.enum(["call", "process"]), at: pointSchema }),
  /** The request comes twice; the second of the pair comes before the first; all replicas start at once. */
  z.strictObject({ kind: z.enum(["repeat", "reorder", "start"]) }),
  /** The store is away while the programs start. The `reads` of its pair are all requests that are sent afterwards. */
  z.strictObject({ kind: z.literal("away"), store: z.string() }),
  /** The programs restart, and a call that only the first request makes fails. `call` is the kind of that call. */
  z.strictObject({ kind: z.literal("cold"), backend: z.string(), call: z.string() }),
]);

const holdMs = z.number().min(0).max(3_600_000);

/** The answer to one call of a request, or one of its waits: the nth of its kind, from 0. */
const holdPointSchema = z.strictObject({ kind: z.string(), nth: z.int().min(0), holdMs });
export type HoldPoint = z.infer<typeof holdPointSchema>;

const overlapSchema = z.union([
  /** The other request starts while the first waits for an answer, or else some time after it. */
  z.strictObject({
    kind: z.literal("overlap"),
    first: z.int().min(0).max(1),
    at: z.union([holdPointSchema, holdMs]),
  }),
  z.strictObject({ kind: z.literal("delay"), at: holdPointSchema }),
  z.strictObject({ kind: z.literal("burst"), count: z.int().min(2).max(1000) }),
]);
export type Overlap = z.infer<typeof overlapSchema>;

/** The trial that has failed in a search, and what the search has learned about its pair. */
export const suspectSchema = z.strictObject({
  order: overlapSchema.optional(),
  /** Left out for a delivery without a fault. */
  fault: z.string().optional(),
  restarts: z.boolean().optional(),
});
export type SuspectTrial = z.infer<typeof suspectSchema>;

/** Of operations of the plan. */
const ids = z.array(z.string().min(1).max(128)).max(10_000);

const sequenceSchema = z.strictObject({
  /** `request`: the pair's request goes to the second instance. `jobs`: only `earlier` is sent, and then time passes. */
  kind: z.enum(["request", "jobs"]),
  /** What is sent before the pair's request, and after it. */
  earlier: ids,
  later: ids,
  /** Clients that stay connected to the first instance. Of each operation, the first that is accepted. */
  listeners: ids,
});
export type Sequence = z.infer<typeof sequenceSchema>;

const daysMs = z
  .number()
  .min(0)
  .max(30 * 86_400_000);

/** Work that a program begins by itself, again and again. */
const jobSchema = z.strictObject({
  name: z.string(),
  service: z.string(),
  /** Each of its runs begins with a call of this name. */
  call: z.string(),
  periodMs: daysMs.min(1),
  /** This time is skipped first, so that the rows are old enough for it. */
  ageMs: daysMs,
  runMs: holdMs,
  /** The calls at which it, or the request, is held while the other runs. Its own are late. */
  holds: z.array(pointSchema).max(100).optional(),
});
export type TrialJob = z.infer<typeof jobSchema>;

const pairSchema = z.strictObject({
  /** Runs after the setup, and brings the system to where both requests succeed, or to a limit. */
  before: ids,
  requests: z.tuple([z.string(), z.string()]),
  /** These follow each trial, and show what clients see afterwards. */
  reads: ids,
  /** How long the work of the requests goes on after their answers. */
  settleMs: z.number().min(0).max(3_600_000),
  /** In place of `settleMs`, for work that goes on so long that other pairs must not wait for it: their setup might expire. */
  workMs: holdMs.optional(),
  /** Two users who each act on their own data. Both go to one machine, and neither may see the other's data. */
  isPrivate: z.boolean().optional(),
  /** The programs keep effects in memory, so they restart for each trial. */
  restarts: z.boolean().optional(),
  /** The first request is also tried alone with slow calls, and in a burst. */
  isTriedAlone: z.boolean().optional(),
  /** A request without calls is overlapped at many times, and not at two. A repair may only have narrowed its window. */
  isThorough: z.boolean().optional(),
  /** The requests have no step at which one could be held, so both are sent at the same moment. */
  isSimultaneous: z.boolean().optional(),
  /** Makes it a trial of partial failures. */
  fault: faultSchema.optional(),
  /** The kinds of statements that were seen to change stored data, although their text names no table that they write. */
  observedWrites: z.array(z.string()).optional(),
  /** Makes it a trial of scale-out. */
  sequence: sequenceSchema.optional(),
  /** It meets the fault in place of the request, or else overlaps the request. */
  job: jobSchema.optional(),
  /** What lets the service recognize a repeat of the request. */
  identity: z.enum(["key", "event"]).optional(),
  /** It is tried first, from boot. The other trials follow unless it fails. */
  suspect: suspectSchema.optional(),
});

export const trialsSchema = z.strictObject({
  /** When the system is ready after its first start. */
  readyMs: z.number().min(0).max(3_600_000),
  setup: ids,
  pairs: z.array(pairSchema).max(10_000),
  /** Audit logs, and tables that background work writes. */
  ignoredTables: z.array(z.string()),
  /** Fields that describe a change, such as `notes.version`. Without it, they are learned from the requests of the pairs. */
  bookkeeping: z.array(z.string()).optional(),
  /** By operation, the status that it is meant to be refused with, as a wrong password is. */
  refusals: z.record(z.string(), z.int().min(400).max(499)).optional(),
  /** The operations that show only what is stored. A search does not send them to a state whose answers it knows. */
  storedReads: z.array(z.string()).optional(),
  /** All that the setup leaves is stored, so programs can restart without it being sent again. */
  keepsSetup: z.boolean().optional(),
  /** How to replay the recorded requests that lead to the checkpoint of a pair. */
  recording: z
    .strictObject({
      /** By operation, how long its work goes on after the response. */
      settleMs: z.record(z.string(), z.number().min(0)),
      /** The operations that change a program's memory, so that undoing them takes a restart. */
      remembered: z.array(z.string()),
      /** The ids of the requests that must create their rows with the same ids as in the recording. */
      withOriginalIds: z.array(z.string()),
    })
    .optional(),
  /** A search only nominates suspects. Otherwise each is tried again from a new start, and judged. */
  isSearch: z.boolean().optional(),
});

export type Trials = z.infer<typeof trialsSchema>;
export type TrialPair = z.infer<typeof pairSchema>;

/** What a trial has done to the service or its users. Reports rank findings by it. */
export const DAMAGES = [
  "exposed data",
  "lost data",
  "duplicate effect",
  "inconsistent data",
  "crash",
  "outage",
  "stale read",
  "wrong response",
] as const;
export type Damage = (typeof DAMAGES)[number];

/** Observations that make a finding worse or milder than others with the same kind of damage. */
export const IMPACTS = ["wrong provider call", "wrong amount", "bypassed check", "temporary damage"] as const;
export type Impact = (typeof IMPACTS)[number];

/** How the pairs with one request have ended. Races that the machine file accepts count as warned. */
export interface RaceCount extends Omit<FaultCount, "fault"> {
  /** Pairs of which no overlapping order could be judged. */
  readonly untested: number;
}

/** How the trials of one request with one kind of fault have ended. */
export interface FaultCount {
  /** Such as `POST /orders`. */
  readonly request: string;
  readonly fault: TrialFault;
  readonly held: number;
  readonly warned: number;
  readonly failed: number;
}
