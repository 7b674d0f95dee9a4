import { EffectInterruptedError, EffectTimeoutError } from "@phyxius/effect";
import { requireSpan } from "../base/arguments.ts";
import { LoadError, messageOf, StoppedError } from "../base/errors.ts";
import type { Limits } from "../base/options.ts";
import { recordedTtlMs } from "../storage/ttl/forever.ts";
import type { LoadWaits } from "./load-waits.ts";
import type { LoadRequest } from "./load-request.ts";
import { keyText } from "../base/key-names.ts";
import type { OperationHost } from "./host.ts";

export interface LoaderResult {
  /** The encoded value, or null if the loader found none. */
  readonly json: string | null;
  /** How long the value is fresh, measured from the start of the load. */
  readonly ttlMs: number;
}

/**
 * Runs a request's loader under its time limit. `load` numbers the load. Rejects with a `LoadError` or a
 * `StoppedError`.
 */
export async function runLoader(
  { operations, values }: Pick<OperationHost, "operations" | "values">,
  waits: LoadWaits,
  limits: Limits,
  request: LoadRequest,
  load: number,
): Promise<LoaderResult> {
  const { key, loader, loadMs, negativeTtlMs } = request;
  let value: unknown;
  try {
    value = await waits.run(load, () => operations.aside(loadMs, async () => loader(key)));
  } catch (error) {
    if (error instanceof EffectTimeoutError) {
      throw new LoadError(`the loader of ${keyText(key)} took longer than ${loadMs} ms (loadMs)`, error);
    }
    if (error instanceof EffectInterruptedError) throw new StoppedError();
    throw new LoadError(`the loader of ${keyText(key)} failed: ${messageOf(error)}`, error);
  } finally {
    waits.ended(load);
  }
  if (value === undefined) return { json: null, ttlMs: negativeTtlMs };
  try {
    return { json: values.encode(value), ttlMs: ttlOf(request, value, limits) };
  } catch (error) {
    throw new LoadError(`the loader of ${keyText(key)} gave what cannot be kept: ${messageOf(error)}`, error);
  }
}

function ttlOf({ ttlMs }: LoadRequest, value: unknown, limits: Limits): number {
  if (typeof ttlMs === "number") return ttlMs;
  const decidedMs: unknown = ttlMs(value);
  if (decidedMs === recordedTtlMs(Number.POSITIVE_INFINITY)) return decidedMs;
  requireSpan("what ttlMs gives", decidedMs, limits);
  return decidedMs;
}
