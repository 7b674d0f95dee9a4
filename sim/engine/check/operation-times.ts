import type { Operation } from "../contract/history.ts";
import type { RunRecord } from "../contract/invariant.ts";
import type { RegisterOperation } from "./register/register-operation.ts";

/**
 * The latest time at which a write may take effect. An indeterminate write has none, because it may still be
 * in flight after its client gives up.
 */
export function effectEndUs(write: Operation): number {
  return write.result === "indeterminate" ? Number.POSITIVE_INFINITY : write.returnUs;
}

/** How long a written value may be served; `Infinity` when it never expires. */
export function ttlUs(write: Operation): number {
  return write.ttlMs === null ? Number.POSITIVE_INFINITY : Math.round(write.ttlMs * 1000);
}

export function mayExpire(write: Operation): boolean {
  return write.ttlMs !== null;
}

/** When a value's TTL first allows a read to miss it. */
export interface Expiry {
  readonly fromUs: number;
  /** True if the value is gone for good after a miss. Otherwise misses and hits may alternate. */
  readonly isFinal: boolean;
}

/**
 * The earliest time at which a written value may have expired: the write's call plus the TTL, minus the
 * allowance for clock skew. A touch that certainly applied before that time postpones it.
 *
 * Expiry is not final if there is an allowance, because each machine then expires the value at its own time.
 * Nor is it final if a touch overlapped the expiry or may have applied to another value, because that touch
 * may revive this one.
 */
export function expiryOf(write: RegisterOperation, allowanceUs: number): Expiry {
  const { callUs, touches = [] } = write;
  let fromUs = Math.max(callUs, callUs + ttlUs(write) - allowanceUs);
  let isFinal = allowanceUs === 0;
  for (const { operation, endsFromUs, isCertain } of touches) {
    if (isCertain && operation.returnUs <= fromUs) fromUs = Math.max(fromUs, endsFromUs - allowanceUs);
    else isFinal = false;
  }
  return { fromUs, isFinal };
}

export function expiresFromUs(write: RegisterOperation, allowanceUs: number): number {
  return expiryOf(write, allowanceUs).fromUs;
}

/**
 * How much earlier than its TTL a value may expire on some machine: twice the plan's maximum clock skew. The
 * writer's clock may be behind by the skew, and the reader must allow for as much again, since it cannot know
 * that the writer's was not ahead. With relative TTLs wall clocks do not matter, and the run supplies its own
 * allowance.
 */
export function expiryAllowanceUs({
  plan,
  expiryAllowanceUs: asRunUs,
  clockErrorUs = 0,
}: Pick<RunRecord, "plan" | "expiryAllowanceUs" | "clockErrorUs">): number {
  return (asRunUs ?? Math.round(2 * (plan.clockSkewMs ?? 0) * 1000)) + clockErrorUs;
}
