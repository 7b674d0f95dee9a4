/** Workload operations that send several Redis commands at once, on their own keys. */
import { z } from "zod";
import type { OperationChoice, Turn } from "../../engine/contract/workload.ts";
import type { ResultKind } from "../../engine/contract/history.ts";

const value = z.string().regex(/^\S{1,100}$/, "expected up to 100 characters without a space");
const FORMS = ["multi", "multi", "script", "rename"] as const;
/**
 * These transaction forms increment a counter, and also read the clock or publish a message. They ignore
 * `steps`.
 */
const EFFECT_FORMS = ["timed-multi", "timed-script", "publish"] as const;
const LISTS = ["a", "b", "c"] as const;

export const REDIS_INPUTS = {
  /** A pipeline in which each command writes a new key. */
  pipeline: z.strictObject({
    value,
    commands: z
      .array(z.enum(["SET", "APPEND"]))
      .min(1)
      .max(1000),
  }),
  /**
   * Reads the keys of a pipeline in reverse order. It picks a pipeline that is in flight or was interrupted,
   * after skipping the newest `skips` of those. If there is none, it picks the latest pipeline.
   */
  readPipeline: z.strictObject({ skips: z.int().min(0) }),
  /**
   * A transaction that reads lists and appends to them. The `rename` form instead sets a key, renames it and
   * reads it back.
   */
  transaction: z.strictObject({
    value,
    as: z.enum([...FORMS, ...EFFECT_FORMS]),
    steps: z
      .array(z.tuple([z.enum(["r", "append"]), z.enum(LISTS)]))
      .min(1)
      .max(1000),
  }),
} as const;

export type PipelineInput = z.infer<typeof REDIS_INPUTS.pipeline>;
export type TransactionInput = z.infer<typeof REDIS_INPUTS.transaction>;

/**
 * The outcome of one pipeline command. `cut` means that the server crashed before replying, and had not
 * failed any command. The write may then be lost, but only if the pipeline's later writes are lost too.
 */
export type CommandResult = ResultKind | "cut";

/** The output of `readPipeline`: the pipeline's `value`, and which of its keys were found. */
export type PipelineRead = { readonly of: string; readonly found: readonly boolean[] };

/**
 * The output of a timed transaction: the counter, the result of `TIME`, and the expiry time produced by a
 * fixed TTL.
 */
export type TimedOutput = { readonly count: number; readonly timeMs: number; readonly expiryMs: number };

export const isRedisOperation = (f: string): boolean => Object.hasOwn(REDIS_INPUTS, f);

export const elementOf = (input: TransactionInput, step: number): string => `${input.value}/${step}`;

export function drawRedisOperation(
  f: "pipeline" | "transaction",
  { draw, client, number, scope }: Turn,
): OperationChoice {
  const unique = `${client}:${number}`.replaceAll(/\s/g, "_");
  if (f === "transaction" && scope !== undefined) {
    const lists = scope === "writes-one" ? [draw.pick("list", LISTS)] : LISTS;
    const steps = lists.map((list) => [scope === "reads-all" ? "r" : "append", list]);
    return { f, input: { value: unique, as: "multi", steps } };
  }
  const draws = Array.from({ length: draw.int("commands", 2, f === "pipeline" ? 8 : 4) }, (_, at) =>
    draw.at(at),
  );
  if (f === "transaction") {
    const steps = draws.map((own) => [own.pick("step", ["r", "append"]), own.pick("list", LISTS)]);
    const as = draw.uniform("effects") < 0.3 ? draw.pick("effect", EFFECT_FORMS) : draw.pick("form", FORMS);
    return { f, input: { value: unique, as, steps } };
  }
  if (draw.uniform("reads") < 0.6) return { f: "readPipeline", input: { skips: draw.int("skips", 0, 3) } };
  const commands = draws.map((own) => (own.uniform("command") < 0.9 ? "SET" : "APPEND"));
  return { f, input: { value: unique, commands } };
}
