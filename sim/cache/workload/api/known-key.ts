/** The key of an operation sequence. Only one client uses it, so its expected state is always known. */
import { ms } from "@phyxius/clock";
import type { Lookup, Namespace } from "../../../../src/index.ts";
import { type ApiCall, SPARE_MS } from "./api-call.ts";
import type { lookUpOrLoad } from "./load-methods.ts";

export const KEY = "key";
/** A version that no value ever has. */
export const NO_VERSION = "1.nobody@1";
/** TTLs that outlast any run. */
export const TIMES_MS = [3_600_000, 86_400_000, Number.POSITIVE_INFINITY] as const;
/**
 * The stale period of loaded values, two hours. Extending the TTL to one hour therefore leaves a stale value
 * stale.
 */
export const STALE_MS = 7_200_000;
export const SHORT_MS = 40;
/** A safety factor for waiting, because a machine's clock may run up to 20% slow. */
export const SLOW = 1.25;
/** The time after which a value with a TTL of `SHORT_MS` has expired on every machine. */
const OVER_MS = SHORT_MS * SLOW;

export interface Expected {
  /**
   * The expected value. Null if a loader reported that there is none, which the cache may or may not have
   * stored.
   */
  readonly value: number | null | undefined;
  readonly ttlMs?: number;
  readonly isTagged?: boolean;
  /** A stale value, which only loading calls return. If this is set, `value` is undefined. */
  readonly stale?: number;
  /** Whether the value was deleted through its tag. A user's policy may still accept its last version. */
  readonly hasVersion?: boolean;
}

export interface Sequence extends Pick<ApiCall, "cache" | "clock" | "left" | "internalCheck"> {
  readonly namespace: string;
  /** One of several handles to the same namespace. Each must see the changes made through the others. */
  readonly part: Namespace;
  readonly tag: string;
  readonly pick: (count: number) => number;
  readonly expected: Expected;
  /** Every version of the key that the client has seen so far. */
  readonly versions: Set<string>;
}

/** Performs one move and returns the key's expected state afterwards, or null if the state is unknown. */
export type SequenceMove = (sequence: Sequence) => Promise<Expected | null>;

export const NOTHING: Expected = { value: undefined };

export const ttlOf = ({ pick }: Pick<Sequence, "pick">): number => TIMES_MS[pick(TIMES_MS.length)] as number;

export function mayBe({ value }: Expected, status: Lookup["status"]): boolean {
  if (value === null) return status === "miss" || status === "negative";
  return status === (value === undefined ? "miss" : "hit");
}

export function isValue({ value }: Expected): boolean {
  return value !== undefined && value !== null;
}

export function sayValue({ value, stale }: Expected): string {
  if (stale !== undefined) return `the stale value ${stale}`;
  return value === undefined ? "nothing" : value === null ? "what has no value" : `the value ${value}`;
}

/** Returns the loaded value, or null for a negative result. */
export function valueOf(loaded: Awaited<ReturnType<typeof lookUpOrLoad<number>>>): number | null {
  return loaded.status === "negative" ? null : loaded.value;
}

/** Waits until a value with a TTL of `SHORT_MS` has expired. Throws if the client's deadline comes first. */
export async function waitForEnd({ clock, left }: Pick<ApiCall, "clock" | "left">): Promise<void> {
  await clock.sleep(ms(Math.min(OVER_MS + SPARE_MS, left().deadlineMs)));
  left();
}
