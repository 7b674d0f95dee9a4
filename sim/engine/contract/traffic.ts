/**
 * The plan of a long run describes its workload instead of listing it. The run draws each operation when it
 * is due, and gets the same operations that a list would have had.
 */
import { z } from "zod";

/** The operation limit of a run: one million, plus a margin for the warm-up and the settle phase. */
export const OPERATIONS_MAX = 1_100_000;
export const KEYS_MAX = 100_000;
export const RATE_CHANGES_MAX = 1000;

const amount = z.number().min(0);
const share = amount.max(1);
const range = z.strictObject({ min: amount, max: amount });

const rateSchema = z.strictObject({
  /** The initial request rate of all clients together. */
  perSecond: amount,
  arrivals: z.enum(["poisson", "even"]),
  /**
   * The rate changes, in time order. From `atMs` on, the rate moves linearly to `perSecond`, which takes
   * `rampMs`.
   */
  changes: z
    .array(z.strictObject({ atMs: amount, perSecond: amount, rampMs: amount }))
    .max(RATE_CHANGES_MAX)
    .optional(),
});

export const TRAFFIC_KINDS = ["get", "set", "delete", "touch", "getOrLoad"] as const;

export const trafficSchema = z.strictObject({
  seed: z.int().min(0),
  rate: rateSchema,
  fromMs: amount,
  untilMs: amount,
  /** The number of clients, which are named c1, c2 and so on. Each sends at most `operations` operations. */
  clients: z.int().min(1).max(10_000),
  operations: z.int().min(0).max(OPERATIONS_MAX),
  /** The list of keys, or their number, in which case they are named k1, k2 and so on. */
  keys: z.union([z.int().min(1).max(KEYS_MAX), z.array(z.string().min(1).max(1024)).min(1).max(KEYS_MAX)]),
  // The other fields are those of the scenario's workload, with times in milliseconds.
  popularity: z
    .discriminatedUnion("kind", [
      z.strictObject({ kind: z.literal("uniform") }),
      z.strictObject({ kind: z.literal("zipf"), exponent: amount }),
      z.strictObject({ kind: z.literal("hot"), keys: z.int().min(1), share }),
    ])
    .optional(),
  mix: z
    .partialRecord(z.enum(TRAFFIC_KINDS), z.number().positive())
    .refine((mix) => Object.keys(mix).length > 0, "at least one kind of operation"),
  ttl: z.strictObject({ lasts: range, share, aimed: share }).optional(),
  valueLength: range.optional(),
  loads: range,
  waitForOthersMs: amount.optional(),
  impatient: share,
});

export type Rate = z.infer<typeof rateSchema>;
export type Traffic = z.infer<typeof trafficSchema>;
