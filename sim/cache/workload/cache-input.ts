import { z } from "zod";
import type { PlanOperation } from "../../engine/contract/plan.ts";
import { FUZZER_NAMES } from "./fuzzer-names.ts";

const millis = z.number().min(0).max(2_592_000_000);

const written = {
  /** Unique among the operations of the plan. */
  value: z.string().max(65_536),
  /** How long the value may be returned. By default it never expires. */
  ttlMs: millis.gt(0).optional(),
};

/** The operations of the cache and their inputs. */
export const INPUTS = {
  get: z.strictObject({}),
  set: z.strictObject(written),
  delete: z.strictObject({}),
  /**
   * Replaces the value that its client saw last, if the key still has it. A client that knows no value only
   * reads.
   */
  compareAndSet: z.strictObject(written),
  /** Extends the time to live of the present value. */
  touch: z.strictObject({ ttlMs: millis.gt(0) }),
  getOrLoad: z.strictObject({
    ...written,
    /** How long the loader takes. Default: 0. */
    loadMs: millis.optional(),
    /** How long to wait for another machine that is loading the key. Default: 0. */
    waitForOthersMs: millis.optional(),
  }),
} as const;

/** The input of the API operations (`api-names.ts`): a text that only this one has, and that decides what it does. */
export const API_INPUT = z.strictObject({ value: written.value });

/** The input of `edge`, which may name its check. */
export const EDGE_INPUT = API_INPUT.extend({ check: z.enum(FUZZER_NAMES).optional() });

export type EdgeInput = z.infer<typeof EDGE_INPUT>;
export type CacheOperation = keyof typeof INPUTS;
export type CacheInput = Partial<z.infer<typeof INPUTS.getOrLoad>>;

/** The input of an operation that has been checked. */
export function inputOf({ input }: Pick<PlanOperation, "input">): CacheInput {
  return (input ?? {}) as CacheInput;
}
