/** The counts that a report stores for the searches of a service. */
import { z } from "zod";
import { TRIAL_FAULTS } from "./trials.ts";

const count = z.int().min(0);
const text = z.string();

const trialCounts = {
  pairs: count.describe("The request pairs, fault injection points or sequences with a verdict."),
  pairsInAll: count,
  orders: count.describe("The interleavings or faults with a verdict."),
  ordersInAll: count,
  unchanged: count
    .optional()
    .describe("The pairs that --changed skipped, because they passed with the same code."),
  skipped: z
    .array(z.strictObject({ request: text, why: text }))
    .optional()
    .describe("The requests that are in no trial."),
  writes: z.array(text).optional().describe("All known writes."),
  searched: z
    .array(text)
    .optional()
    .describe("The write requests that were part of a trial that reached a verdict."),
  uncaptured: z
    .array(text)
    .optional()
    .describe("The data on database servers whose changes the search cannot see."),
  uncompared: z
    .array(text)
    .optional()
    .describe("The data that changes, but that the search chose not to compare, such as logs."),
  untestedLimits: z
    .array(text)
    .optional()
    .describe("The routes that read and move a stored amount, and whose repeats never reached a limit."),
  ownInvariants: z
    .array(text)
    .optional()
    .describe("The user's own invariants, which a search does not check."),
  unshared: z
    .array(text)
    .optional()
    .describe(
      "The pairs that were left out, and are not in pairsInAll, since they share a table but no row.",
    ),
  obligations: z
    .array(
      z.strictObject({ request: text, table: text, pairs: count, pairsInAll: count, why: text.optional() }),
    )
    .optional()
    .describe(
      "For races: each route with a table in which it reads and then writes, how many of its pairs were judged, and why a rival is missing.",
    ),
  unreached: z
    .array(text)
    .optional()
    .describe("The statements that write, and that no request reaches without faults, as FILE:LINE,LINE."),
};
const raceTable = z
  .array(z.strictObject({ request: text, held: count, warned: count, failed: count, untested: count }))
  .optional()
  .describe("For each request, the outcomes of racing it against other requests.");
const faultTable = z
  .array(
    z.strictObject({ request: text, fault: z.enum(TRIAL_FAULTS), held: count, warned: count, failed: count }),
  )
  .describe("How the trials of each request with each kind of fault have ended.");

/** `ordersExpected` counts the interleavings that were planned for the pairs searched so far. */
export const raceCountsSchema = z.strictObject({ ...trialCounts, ordersExpected: count, table: raceTable });
export const faultCountsSchema = raceCountsSchema.extend({ table: faultTable });
/** `watchedMs` is the shortest time that any trial waited for background jobs. */
export const scaleOutCountsSchema = raceCountsSchema.extend({ watchedMs: count.optional() });

export const listedTestedSchema = z.strictObject({
  policy: text,
  operationCount: count,
  workedCount: count.describe("Operations that succeeded at least once."),
  neverWorked: z.array(text).optional().describe("Operations that were sent, and always failed."),
  neverSent: z.array(text).optional().describe("Operations that no run sent."),
  writeCount: count.describe(
    "Operations that write. Generated operations are counted as cache-sim init counts them.",
  ),
  workedWriteCount: count,
  searchedWriteCount: count
    .optional()
    .describe(
      "Write requests that were part of a races, partial-failures or scale-out trial that reached a verdict.",
    ),
  notSearched: z.array(text).optional().describe("The other writes."),
  races: z.strictObject({ ...trialCounts, table: raceTable }).optional(),
  faults: z.strictObject({ ...trialCounts, table: faultTable }).optional(),
  scaleOut: z.strictObject({ ...trialCounts, watchedMs: count.optional(), table: raceTable }).optional(),
  lookedFor: z.array(text).describe("Kinds of bugs."),
  notLookedFor: z.array(text),
  invariants: z.array(text).describe("The user's own invariants, which may detect any kind of bug."),
});

export type ListedTested = z.infer<typeof listedTestedSchema>;
export type RaceCounts = z.infer<typeof scaleOutCountsSchema>;
export type TrialCounts = Omit<RaceCounts, "table">;
export type FaultCounts = TrialCounts & z.infer<typeof faultCountsSchema>;
export type SkippedRequest = NonNullable<TrialCounts["skipped"]>[number];
/** `warned` includes the races that the user accepts, and `untested` counts the pairs without a verdict. */
export type RaceCount = NonNullable<RaceCounts["table"]>[number];
export type FaultCount = FaultCounts["table"][number];
export type ObligationCount = NonNullable<TrialCounts["obligations"]>[number];
