/** Reads and writes the record of a tag or namespace through the policy. */
import { CacheError, StoppedError, UnavailableError } from "../../base/errors.ts";
import {
  GENERATION_TTL_MS,
  generationIn,
  type GenerationState,
  generationStateOf,
} from "../../base/generation-record.ts";
import { keyText } from "../../base/key-names.ts";
import type { Version } from "../../base/version.ts";
import type { Operation, PendingOperation } from "../../replication/operation.ts";
import type { ClientOperations } from "../client-operations.ts";
import type { OperationHost } from "../host.ts";

export interface GenerationRead {
  readonly version: Version | null;
  /** Null if there is no record, or the policy does not report it. */
  readonly state: GenerationState | null;
  /** The version of the record itself, which changes with its state. */
  readonly seen: Version | null;
  readonly mayBeReclaimed: boolean;
  /** The wall time at which the generation began, or an empty string if that value was evicted. */
  readonly sinceText: string;
}

export interface RecordAccess {
  read(
    key: string,
    deadlineMs: number,
    waitsForGone: boolean,
    isBackground?: boolean,
  ): Promise<GenerationRead>;
  /**
   * Writes another state. A `fill` does that, because it never replaces a later `clear` or `deleteTag`.
   * Returns false if the policy has noticed a newer record.
   */
  restate(group: string, held: GenerationRead, state: GenerationState, deadlineMs: number): Promise<boolean>;
  writeFlag(group: string, key: string, ttlMs: number, deadlineMs: number): Promise<void>;
}

export function createRecordAccess(
  { operations, policy, ttl }: Pick<OperationHost, "operations" | "policy" | "ttl">,
  client: ClientOperations,
): RecordAccess {
  async function write<A>(
    group: string,
    operation: PendingOperation,
    work: (running: Operation) => Promise<A>,
  ): Promise<A> {
    try {
      return await operations.run(operation, work);
    } catch (thrown) {
      const error = client.explain(operation, thrown);
      if (!(error instanceof CacheError) || error instanceof StoppedError) throw error;
      // The caller's own operation has not begun, so its outcome is certain.
      throw unwrittenError(group);
    }
  }

  return {
    async read(key, deadlineMs, waitsForGone, isBackground) {
      const operation = client.begin("get", key, deadlineMs);
      operation.waitsForGone = waitsForGone;
      operation.isBackground = isBackground;
      try {
        // Most groups have no record, and a key's only replica knows that without a request.
        const { alone } = policy;
        const isAbsent =
          alone?.peek(key) === null && alone.get(operation) === null && operation.seen === null;
        const sinceText = isAbsent ? "" : ((await operations.run(operation, policy.get))?.value ?? "");
        const { seen, seenRecord: record = null, forgotten } = operation;
        if (record === null) {
          const mayBeReclaimed = seen === null && forgotten > 0;
          return { version: seen, state: null, seen, sinceText, mayBeReclaimed };
        }
        const state = generationStateOf(ttl.remainingMs(record));
        const mayBeReclaimed = state === "reclaimed";
        const version = mayBeReclaimed ? null : generationIn(record);
        return { version, state, seen, sinceText, mayBeReclaimed };
      } catch (thrown) {
        throw client.explain(operation, thrown);
      }
    },

    restate: (group, { seen, sinceText }, state, deadlineMs) =>
      write(
        group,
        client.begin("load", group, deadlineMs),
        async (running) => (await policy.fill?.(running, sinceText, GENERATION_TTL_MS[state], seen)) === true,
      ),

    writeFlag: (group, key, ttlMs, deadlineMs) =>
      write(group, client.begin("set", key, deadlineMs), (running) => policy.set(running, "0", ttlMs)),
  };
}

export function unwrittenError(group: string): UnavailableError {
  return new UnavailableError(`the record of ${keyText(group)} could not be written; try again later`);
}
