/** A key that only one client uses, and what must be there. */
import { type Clock, ms } from "@phyxius/clock";
import type { Cache, Lookup, Namespace } from "../../../../src/index.ts";
import { type ApiCall, SPARE_MS } from "./api-call.ts";
import type { lookUpOrLoad } from "./load-methods.ts";

export const KEY = "key";
/** Nothing has it. */
export const NO_VERSION = "1.nobody@1";
/** More than any run takes. */
export const TIMES_MS = [3_600_000, 86_400_000, Number.POSITIVE_INFINITY] as const;
/** How long a value is stale. A touch for an hour does not make it live again, and a longer one does. */
export const STALE_MS = 7_200_000;
export const SHORT_MS = 40;
/** The clocks of machines may run slow, by a fifth at most. */
const SLOW = 1.25;
/** After so long, what was to live for `SHORT_MS` has ended everywhere. */
export const OVER_MS = SHORT_MS * SLOW;

/** What must be there. */
export interface Expected {
  /** Null if a loader has said that there is no value. That may be remembered, or not. */
  readonly value: number | null | undefined;
  /** For how long it was given. */
  readonly ttlMs?: number;
  readonly isTagged?: boolean;
  /** What only those find who load it again. Then `value` is undefined. */
  readonly stale?: number;
  /** The value was deleted with its tag. Whoever compares versions still sees the last one. */
  readonly hasVersion?: boolean;
}

export interface Sequence {
  readonly cache: Cache;
  readonly clock: Clock;
  readonly namespace: string;
  /** One of several objects for the namespace. Each knows what happened with the others. */
  readonly part: Namespace;
  readonly tag: string;
  readonly left: ApiCall["left"];
  readonly internalCheck: ApiCall["internalCheck"];
  /** One of so many, another one for each step and sequence. */
  readonly pick: (count: number) => number;
  readonly expected: Expected;
  /** Every version of the key that the client has met so far. */
  readonly versions: Set<string>;
}

/** @returns null if nobody can know */
export type SequenceStep = (sequence: Sequence) => Promise<Expected | null>;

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

/** Null for no value. */
export function valueOf(loaded: Awaited<ReturnType<typeof lookUpOrLoad<number>>>): number | null {
  return loaded.status === "negative" ? null : loaded.value;
}

/** Lets a value end that was to live for `SHORT_MS`. Throws when the time of the client is over before that. */
export async function waitForEnd({ clock, left }: Pick<ApiCall, "clock" | "left">): Promise<void> {
  await clock.sleep(ms(Math.min(OVER_MS + SPARE_MS, left().deadlineMs)));
  left();
}
