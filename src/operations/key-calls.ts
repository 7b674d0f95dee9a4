/**
 * The steps that all single-key calls share, in the whole cache or one namespace: validation, TTL jitter and
 * statistics.
 */
import { requireDeadline, requireKey } from "../base/arguments.ts";
import { InvalidArgumentError } from "../base/errors.ts";
import { requireOptions } from "../base/names.ts";
import { recordedTtlMs } from "../storage/ttl/forever.ts";
import { RESERVED } from "../base/key-names.ts";
import type { ClientOperations } from "./client-operations.ts";
import type { OnWritten, Write, WriteCompletion } from "./run-write.ts";
import { OPERATION_OPTIONS, type OperationOptions } from "./operation-options.ts";
import type { Hit } from "../base/results.ts";
import type { Clock } from "@phyxius/clock";
import type { Values } from "../storage/store/serializer.ts";
import type { PolicyNode } from "../policies/policy.ts";
import type { ClearedNamespaces } from "./cleared-namespaces.ts";
import type { Generations } from "./generations.ts";
import type { Loading } from "./loading.ts";
import type { CallKind } from "./order/call-kinds.ts";
import type { CallOrder, Ticket } from "./order/call-order.ts";
import type { OperationSettings } from "./host.ts";

export type CountEnd = (what: "hits" | "misses" | "getErrors" | "writes" | "writeErrors") => void;

export interface KeyedParts {
  readonly client: ClientOperations;
  readonly values: Values;
  readonly clock: Clock;
  readonly ownersOf: (key: string) => readonly string[];
  readonly loading: Loading;
  readonly policy: PolicyNode;
  readonly policyName: string;
  readonly resolved: OperationSettings;
  readonly generations: Generations;
  readonly cleared: ClearedNamespaces;
  readonly order: CallOrder;
}

export interface KeyCalls {
  /** Validates the arguments, counts a rejection, and returns the key with its namespace prefix. */
  readonly check: (
    key: unknown,
    options: OperationOptions | undefined,
    deadlineMs: unknown,
    more?: () => void,
    names?: readonly string[],
  ) => string;
  /**
   * Shortens a TTL by a random share of up to `ttlJitter`, so that values written together do not expire
   * together.
   */
  readonly jittered: (ttlMs: number) => number;
  readonly write: <A>(write: Write<A>) => WriteCompletion<A>;
  /** Like `write`, for a write that only extends a TTL, and so does not invalidate running loads. */
  readonly prolong: KeyCalls["write"];
  /** The call's place among the calls for its key, which must be valid. Null if it is exempt. */
  readonly ticketFor: (key: string, kind: CallKind, options: object | undefined) => Ticket | null;
  /** Whether a call is about to change the key. */
  readonly isChanging: (key: string) => boolean;
  readonly near: <T>(full: string, ticket: Ticket | null) => Hit<T> | undefined;
  readonly count: CountEnd;
}

export function resultOf<A>(written: WriteCompletion<A>): Promise<A> {
  return written instanceof Promise ? written : Promise.resolve(written.result);
}

/**
 * @param prefix the namespace prefix of each key, or an empty string
 * @param lasting the same prefix without the namespace's generation, which changes with each clear. Only this
 * part counts against the key size limit.
 */
export function createKeyCalls(
  { client, loading, order, resolved }: KeyedParts,
  prefix: string,
  count: CountEnd,
  lasting: string,
): KeyCalls {
  const { limits, ttlJitter, random } = resolved;

  function fullKey(key: unknown): string {
    if (prefix === "") {
      requireKey(key, limits);
      if (!key.startsWith(RESERVED)) return key;
      const problem =
        'a key must not begin with "\\u0000", as those of namespaces do; use cache.namespace(name)';
      throw new InvalidArgumentError("invalid-key", problem);
    }
    // Validate the bare key first, because the prefix would make an empty key look valid.
    requireKey(key, limits);
    requireKey(lasting + key, limits);
    return prefix + key;
  }

  function jittered(ttlMs: number): number {
    const recordedMs = recordedTtlMs(ttlMs);
    return ttlJitter === 0 || recordedMs !== ttlMs ? recordedMs : ttlMs * (1 - ttlJitter * random());
  }

  function check(
    key: unknown,
    options: OperationOptions | undefined,
    deadlineMs: unknown,
    more?: () => void,
    names: readonly string[] = OPERATION_OPTIONS,
  ): string {
    let full = "";
    client.admit(() => {
      full = fullKey(key);
      requireOptions("", options, names);
      requireDeadline(deadlineMs);
      more?.();
    });
    return full;
  }

  /** @param note called with the key when the write starts, and again when it ends */
  function writing(note: (key: string) => void): KeyCalls["write"] {
    const onWritten: OnWritten = (key, isDone) => {
      // A call can also fail in a step before or after its write, so `clearable.ts` counts the errors.
      if (isDone) count("writes");
      note(key);
    };
    return (write) => {
      const written = client.write(write, onWritten);
      if (written instanceof Promise) note(write.operation.key);
      return written;
    };
  }

  /** A write makes running loads and the near copy of the key outdated. */
  function noteWrite(key: string): void {
    loading.noteWrite(key);
    client.dropNear(key);
  }

  function near<T>(full: string, ticket: Ticket | null): Hit<T> | undefined {
    if (resolved.nearCopies === null || ticket?.mayUseCopy === false) return undefined;
    const hit = client.readNear<T>(full);
    if (hit !== undefined) count("hits");
    return hit;
  }

  const [write, prolong] = [writing(noteWrite), writing((key) => client.dropNear(key))];
  const ticketFor: KeyCalls["ticketFor"] = (key, kind, options) =>
    order.ticketFor(lasting + key, kind, options);
  const isChanging = (key: string): boolean => order.lines.size > 0 && order.isChanging(lasting + key);
  return { check, jittered, write, prolong, ticketFor, isChanging, near, count };
}
