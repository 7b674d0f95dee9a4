/**
 * Types for the simulated application, which uses the system under test in front of an origin database: the
 * application's settings in a plan, and the record of its requests in a run.
 */
import { z } from "zod";
import { millis, positiveMillis, probability } from "../world/faults/fault-kind.ts";
import type { QueueWait } from "../world/origin/origin.ts";
import type { Operation } from "./history.ts";

export const RETRIES_MAX = 20;

const retriesSchema = z.strictObject({
  count: z.int().min(0).max(RETRIES_MAX),
  /** The pause before the first retry. It doubles with each further one, up to `backoffMsMax`. */
  backoffMs: millis,
  backoffMsMax: millis,
  /** Each retry delay is shortened at random, by up to this share. */
  jitter: probability,
  /** The retry budget: how many retries a client earns with each request. Default: no limit. */
  budget: probability.optional(),
});

export const applicationSchema = z.strictObject({
  /**
   * Refers to a study's own client function, which handles the requests in place of `reads` and `retries`.
   */
  client: z.string().min(1).optional(),
  reads: z.enum(["cache-aside", "getOrLoad", "direct"]),
  /** False if a write leaves the cached value in place. */
  invalidates: z.literal(false).optional(),
  /** The timeout of each attempt. */
  timeoutMs: millis.min(1),
  ttlMs: positiveMillis.optional(),
  /** How long after its TTL getOrLoad still returns a value, while it loads a new one. */
  staleMs: positiveMillis.optional(),
  /** Cached values are padded to this length. */
  valueLength: z.int().min(0).max(1_000_000).optional(),
  waitForOthersMs: millis.optional(),
  retries: retriesSchema.optional(),
  /**
   * Pre-warms the system: these keys are stored before the first request, which is due at `untilMs` or later.
   */
  warm: z
    .strictObject({
      keys: z.array(z.string().min(1).max(1024)).max(1_000_000),
      untilMs: millis,
      /**
       * Each key's remaining TTL at `untilMs`, which is negative for a stale value. Default: a random
       * fraction of the TTL.
       */
      remainingMs: z.array(z.number()).max(1_000_000).optional(),
    })
    .optional(),
});

export type ApplicationSettings = z.infer<typeof applicationSchema>;
export type Retries = z.infer<typeof retriesSchema>;

/** The pause before a retry, without jitter. Retries are counted from 1. */
export function backoffMsBefore(retry: number, { backoffMs, backoffMsMax }: Retries): number {
  return Math.min(backoffMsMax, backoffMs * (1 << (retry - 1)));
}

/** How long a request lasts if every attempt times out. */
export function requestMsMax({ timeoutMs, retries }: ApplicationSettings): number {
  if (retries === undefined) return timeoutMs;
  let ms = timeoutMs;
  for (let retry = 1; retry <= retries.count; retry++) ms += backoffMsBefore(retry, retries) + timeoutMs;
  return ms;
}

/**
 * A request to the application, from its due time to the end of its last attempt. A read has a `value` only
 * if it was a hit.
 */
export interface ApplicationRequest extends Operation {
  readonly attempts: number;
  /**
   * The staleness of a read: how long the origin had already held a newer value when the read was due. 0 if
   * it held none.
   */
  readonly staleUs: number;
  /** With a study's own client: what it returned in time, and its calls to the system and to the origin. */
  readonly returned?: object;
  readonly calls?: number;
  readonly queries?: number;
}

export interface OriginRecord {
  /** The application's requests, in the order of their due times. */
  readonly requests: readonly ApplicationRequest[];
  /** When each query arrived at the origin, in ascending order, including the rejected ones. */
  readonly arrivalsUs: readonly number[];
  readonly waits: readonly QueueWait[];
  /** Whether a hit returned what the origin held when the read was called. */
  readonly isCurrent?: (hit: Operation) => boolean;
}
