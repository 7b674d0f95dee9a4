import { z } from "zod";
import type { PlanOperation } from "../../engine/contract/plan.ts";
import type { OperationEffect, OperationKind } from "../../engine/contract/history.ts";
import type { OperationAnswer, OperationRequest } from "../../engine/contract/workload.ts";
import { FUZZER_NAMES } from "./fuzzer-names.ts";
import type { CommandResult, PipelineInput } from "./redis-input.ts";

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
   * reads, unless `orIfAbsent` is set: then it expects the key to be absent.
   */
  compareAndSet: z.strictObject({ ...written, orIfAbsent: z.literal(true).optional() }),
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
/** Only an application passes `staleMs`. */
export type CacheInput = Partial<
  { staleMs: number } & z.infer<typeof INPUTS.getOrLoad> & z.infer<typeof INPUTS.compareAndSet>
>;

/** The input of an operation that has been checked. */
export function inputOf({ input }: Pick<PlanOperation, "input">): CacheInput {
  return (input ?? {}) as CacheInput;
}

/** A request of a client to the cache. */
export interface CacheRequest extends OperationRequest {
  readonly kind: OperationKind;
  readonly value: string | null;
  readonly ttlMs: number | null;
  /**
   * For compareAndSet: the version to replace, from an earlier answer to this client. Null if it knows none.
   * The node then looks the key up and returns its version, unless `expectsAbsent` is set.
   */
  readonly expected?: string | null;
  /** For compareAndSet: write only if the key has no value. */
  readonly expectsAbsent?: boolean;
  /** For compareAndSet: the value with that version. */
  readonly replaces?: string | null;
  /** For getOrLoad: loads the value if the system asks for it. It may be called once. */
  readonly loader?: Loader;
  /** The pipeline to send or to read. Undefined if there is none to read yet. */
  readonly pipeline?: PipelineInput | undefined;
  /** Set when a pipeline is sent: what its client knows of each command so far. */
  results?: (hasCrashed: boolean) => CommandResult[];
}

/** A client's loader. It takes its time on the machine's own clock and returns the value. */
export interface Loader {
  readonly lastsMs: number;
  /** With an origin, the loader waits for this query instead. */
  readonly query?: (() => Promise<void>) | undefined;
  /** How long the system may wait for a load of the key on another machine. 0 for not at all. */
  readonly waitForOthersMs?: number | undefined;
  readonly staleMs?: number | undefined;
  /** Call these when the loader begins and ends, so that the run records the interval. */
  readonly began: () => void;
  readonly ended: () => void;
}

export interface CacheAnswer extends OperationAnswer {
  /**
   * For get: the value, or null for a miss. For operations with the effect `found`: the value that they
   * found. Otherwise null.
   */
  readonly value: string | null;
  /** What the operation did, if it ended `ok` and its kind allows several effects. */
  readonly effect?: OperationEffect;
  /** The version of the present value, if the answer contains it. A later compareAndSet needs it. */
  readonly version?: string | null;
}
