/**
 * The operations `edge`, `own` and `model` run the fuzzers of `test/fuzz/`, on nodes of their own. That code is a bundle entry of
 * its own, which is loaded only for a plan that has one of them.
 */
import type { Clock } from "@phyxius/clock";
import type { Plan } from "../../../engine/contract/plan.ts";
import type { FuzzerName } from "../fuzzer-names.ts";
import type { ApiCall } from "./api-call.ts";

/** What a fuzzer uses of the operation that runs it. */
export type FuzzCall = Pick<ApiCall, "clock" | "id" | "number" | "left">;

/** Each function rejects if the cache gave a wrong answer. */
export interface FuzzEntry {
  /** Runs one fuzzer in a virtual time of its own. Without a name, the id chooses one of `DEFAULT_EDGES`. */
  readonly edge: (id: string, name: FuzzerName | undefined) => Promise<void>;
  /** Disturbs a small cluster on the clock of the machine. */
  readonly own: (call: FuzzCall) => Promise<void>;
  /** Compares a random cluster with a model. The machine must not pause meanwhile. */
  readonly model: (options: {
    readonly policy: string;
    readonly clock: Clock;
    readonly id: string;
  }) => Promise<void>;
}

const OPERATIONS: ReadonlySet<string> = new Set<keyof FuzzEntry>(["edge", "own", "model"]);

let loaded: FuzzEntry | null = null;

export function needsFuzzEntry({ operations }: Pick<Plan, "operations">): boolean {
  return operations.some(({ f }) => OPERATIONS.has(f));
}

/** Reads files, so it must be over before a run begins. */
export async function loadFuzzEntry(): Promise<void> {
  loaded ??= (await import("#fuzz")).entry;
}

export function fuzzEntry(): FuzzEntry {
  if (loaded !== null) return loaded;
  throw new Error(
    "the fuzzers are not loaded: a system that wraps the cache must also call its prepare(plan)",
  );
}
