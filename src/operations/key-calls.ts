/** What all calls on a key have in common, for the whole cache or for one namespace of it: arguments, times to live, and counts. */
import { requireDeadline, requireKey } from "../base/arguments.ts";
import { InvalidArgumentError } from "../base/errors.ts";
import { requireOptions } from "../base/names.ts";
import { recordedTtlMs } from "../storage/ttl/forever.ts";
import { RESERVED } from "../base/key-names.ts";
import type { ClientOperations } from "./client-operations.ts";
import type { OnWritten, Write, Written } from "./run-write.ts";
import type { OperationOptions } from "./operation-options.ts";
import type { Hit } from "../base/results.ts";
import type { Clock } from "@phyxius/clock";
import type { Values } from "../storage/store/serializer.ts";
import type { PolicyNode } from "../policies/policy.ts";
import type { ClearedNamespaces } from "./cleared-namespaces.ts";
import type { Generations } from "./generations.ts";
import type { Loading } from "./loading.ts";
import type { OperationSettings } from "./host.ts";

/** Called with the end of each operation, in the terms of the statistics. */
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
}

export interface KeyCalls {
  /** Checks the arguments, counts what is wrong with them, and gives the whole key. */
  readonly check: (
    key: unknown,
    options: OperationOptions | undefined,
    deadlineMs: unknown,
    more?: () => void,
    names?: readonly string[],
  ) => string;
  /** Shorter by up to the jitter, so that what was written together does not expire together. */
  readonly jittered: (ttlMs: number) => number;
  /** Runs a write, and counts its end. */
  readonly write: <A>(write: Write<A>) => Written<A>;
  /** The same for one that only makes a value live longer, which does not outdate what is being loaded. */
  readonly prolong: KeyCalls["write"];
  /** Counts a write that fails between its operations, while it asks about tags, and throws the error again. */
  readonly failWrite: (error: unknown) => never;
  /** The near copy, counted as a hit if there is one. */
  readonly near: <T>(full: string) => Hit<T> | undefined;
  readonly count: CountEnd;
}

export function resultOf<A>(written: Written<A>): Promise<A> {
  return written instanceof Promise ? written : Promise.resolve(written.result);
}

const OPTIONS = Object.keys({ deadlineMs: true } satisfies Record<keyof OperationOptions, true>);

/**
 * @param prefix stands before each key: empty, or that of a namespace
 * @param lasting the part of it whose bytes count as bytes of the key
 */
export function createKeyCalls(
  { client, loading, resolved }: KeyedParts,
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
    // Its own form first: the prefix makes a key of an empty text.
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
    names: readonly string[] = OPTIONS,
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

  function failWrite(error: unknown): never {
    count("writeErrors");
    throw error;
  }

  /** @param note is called when the write has begun, and again when it has ended */
  function writing(note: (key: string) => void): KeyCalls["write"] {
    const onWritten: OnWritten = (key, isDone) => {
      count(isDone ? "writes" : "writeErrors");
      note(key);
    };
    return (write) => {
      const written = client.write(write, onWritten);
      if (written instanceof Promise) note(write.operation.key);
      return written;
    };
  }

  /** What is being loaded for the key may be outdated. */
  function noteWrite(key: string): void {
    loading.noteWrite(key);
    client.dropNear(key);
  }

  function near<T>(full: string): Hit<T> | undefined {
    const hit = client.readNear<T>(full);
    if (hit !== undefined) count("hits");
    return hit;
  }

  const [write, prolong] = [writing(noteWrite), writing((key) => client.dropNear(key))];
  return { check, jittered, write, prolong, failWrite, near, count };
}
