import type { PlanOperation } from "../../engine/contract/plan.ts";
import { inputOf } from "./cache-input.ts";
import type { CacheAnswer } from "./cache-request.ts";

/** A value with the version under which a client last saw it. */
interface Known {
  readonly value: string;
  readonly version: string;
}

/**
 * What clients know about the keys, for compareAndSet: the value that they last read or wrote, and its
 * version. A client replaces this value or learns that it is outdated, like a program that works with what it
 * has read.
 */
export interface ClientKnowledge {
  /** What a client may expect in a key. Undefined if it knows nothing. */
  expected(planned: PlanOperation): Known | undefined;
  note(planned: PlanOperation, answer: CacheAnswer): void;
}

export function createClientKnowledge(operations: readonly PlanOperation[]): ClientKnowledge | null {
  if (!operations.some(({ f }) => f === "compareAndSet")) return null;
  /** By client, then by key. */
  const known = new Map<string, Map<string, Known>>();

  function keysOf(client: string): Map<string, Known> {
    const keys = known.get(client) ?? new Map<string, Known>();
    known.set(client, keys);
    return keys;
  }

  return {
    expected: ({ client, key }) => known.get(client)?.get(key),
    note(planned, { result, value: found, effect, version }) {
      const keys = keysOf(planned.client);
      const value = effect === "wrote" ? (inputOf(planned).value ?? null) : found;
      // If an operation did not happen, the client still knows what it knew before.
      if (result === "fail") return;
      if (result === "ok" && value !== null && typeof version === "string") {
        keys.set(planned.key, { value, version });
      } else {
        keys.delete(planned.key);
      }
    },
  };
}
