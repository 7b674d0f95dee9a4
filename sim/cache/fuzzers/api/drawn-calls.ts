/** A call on one key with drawn arguments, and what must come of it. */
import type { Entry, KeyedOperations, OperationOptions } from "../../../../src/index.ts";
import { oneOf, type RandomInt } from "../harness/random.ts";
import { freshOf, type Held } from "./key-states.ts";

export const DEFAULT_TTL_MS = 777;
/** Stands for the version of the value that is there after the call. */
export const PRESENT = "the present version";

interface Target {
  readonly part: KeyedOperations;
  readonly key: string;
  readonly options: OperationOptions | undefined;
  /** Of the value that reads find, or null. */
  readonly version: string | null;
}

export interface Call {
  readonly name: string;
  /** As the types of its events name it. */
  readonly kind: "get" | "set" | "delete" | "touch" | "compare_and_set" | "update";
  readonly run: (target: Target) => Promise<unknown>;
  readonly result: unknown;
  /** What the key holds afterwards, if the call changes it. */
  readonly next?: Held | null | undefined;
  /** What the events of its start and of its end say. */
  readonly starts?: object;
  readonly ends?: object;
}

export type DrawCall = (held: Held | null, pick: RandomInt) => Call;

export const drawTtl = (pick: RandomInt): number | undefined =>
  oneOf(pick, [undefined, undefined, 200, 400, Infinity]);

export function entryOf(held: Held | null): Entry | undefined {
  const fresh = freshOf(held);
  if (fresh === null) return undefined;
  return { value: fresh.value, version: PRESENT, remainingMs: fresh.leftMs - fresh.staleMs };
}
