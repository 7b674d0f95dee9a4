/**
 * The public `set`, `compareAndSet` and `delete`. Each validates its arguments (`check`), begins an
 * operation (`client.begin`, from `operations.ts`), and runs it (`write`, from `run-write.ts`).
 *
 * A `fullKey` includes the prefix of its namespace.
 */
import { requireTags, requireTtl, requireVersion } from "../base/arguments.ts";
import { NotSupportedError } from "../base/errors.ts";
import type { CacheEvent } from "../base/observe/events.ts";
import type { Swap } from "../base/results.ts";
import type { PolicyNode, PolicySwap } from "../policies/policy.ts";
import type { Operation, PendingOperation } from "../replication/operation.ts";
import type { CacheRecord } from "../base/record.ts";
import { lastChange } from "../base/record-changes.ts";
import { formatVersion } from "../base/version.ts";
import { decodeStored, hasTags } from "../storage/store/stored-value.ts";
import { CallTime } from "./call-time.ts";
import { ALREADY_STORED } from "./already-stored.ts";
import type { ClientOperations } from "./client-operations.ts";
import { endIn, ttlUntil } from "./exact-end.ts";
import { type KeyCalls, type KeyedParts, resultOf } from "./key-calls.ts";
import type { KeyedOperations } from "./keyed-operations.ts";
import type { OperationOptions, SetOptions } from "./operation-options.ts";
import { optionNamesOf } from "./options-index.ts";
import { PUT, SWAP } from "./order/call-kinds.ts";
import type { Ticket } from "./order/call-order.ts";
import type { Content } from "./order/step.ts";
import type { Write } from "./run-write.ts";
import { isDeleted, tagged } from "./tags.ts";

const SET_OPTIONS = optionNamesOf("set");
const NO_TAGS: readonly string[] = [];
const DONE = { result: undefined };

/** An encoded value. A function is called just before the write; if it throws, the write fails. */
type ValueText = string | (() => string);

type Writes = Pick<KeyedOperations, "set" | "compareAndSet" | "delete">;

export function createWrites(parts: KeyedParts, calls: KeyCalls): Writes {
  return {
    set: createSet(parts, calls),
    compareAndSet: createCompareAndSet(parts, calls),
    delete: createDelete(parts, calls),
  };
}

function createSet(parts: KeyedParts, { check, write, jittered, ticketFor }: KeyCalls): Writes["set"] {
  const { client, generations, policy, values } = parts;
  const { defaultTtlMs, limits, timing } = parts.resolved;

  function startSet(
    fullKey: string,
    text: ValueText,
    ttlMsMax: number,
    deadlineMs: number,
    options: SetOptions | undefined,
    ticket: Ticket | null,
  ): Promise<void> {
    const operation = client.begin("set", fullKey, deadlineMs, options?.context);
    const written = write(
      new SetWrite(policy, operation, text, ttlOf(client, operation, ttlMsMax, options), ticket),
    );
    return written instanceof Promise ? written : ALREADY_STORED;
  }

  /** A tagged value includes the current generation of each tag, which must be read first. */
  async function startTaggedSet(
    fullKey: string,
    json: string,
    tags: readonly string[],
    ttlMs: number,
    deadlineMs: number,
    options: SetOptions | undefined,
    ticket: Ticket | null,
  ): Promise<void> {
    const time = new CallTime(parts, deadlineMs);
    const now = ticket?.join(true).afterDeletedTags(generations.now) ?? generations.now;
    const text = await tagged(now, json, tags, deadlineMs);
    await startSet(fullKey, text, ttlMs, time.leftMs, { context: options?.context }, ticket);
  }

  return function set(key, value, ttlMs = defaultTtlMs, options) {
    const { deadlineMs = timing.deadlineMs, tags = NO_TAGS } = options ?? {};
    let json = "";
    let fullKey = "";
    const validateAndEncode = (): void => {
      requireTtl(ttlMs, limits);
      requireTags(tags, limits);
      if (tags.length > 0) generations.require();
      json = values.encode(value);
    };
    try {
      fullKey = check(key, options, deadlineMs, validateAndEncode, SET_OPTIONS);
    } catch (error) {
      return Promise.reject(error);
    }
    const lifetimeMs = jittered(ttlMs);
    const ticket = ticketFor(key, PUT, options);
    if (tags.length > 0) return startTaggedSet(fullKey, json, tags, lifetimeMs, deadlineMs, options, ticket);
    return startSet(fullKey, json, lifetimeMs, deadlineMs, options, ticket);
  };
}

/** `set` is the most frequent write, so it allocates one class instance instead of several closures. */
class SetWrite implements Write<void> {
  readonly operation: PendingOperation;
  readonly ticket: Ticket | null;
  readonly failed = "cache.set.error";
  private readonly policy: PolicyNode;
  private readonly text: ValueText;
  private readonly ttlMs: number;

  constructor(
    policy: PolicyNode,
    operation: PendingOperation,
    text: ValueText,
    ttlMs: number,
    ticket: Ticket | null,
  ) {
    this.operation = operation;
    this.ticket = ticket;
    this.policy = policy;
    this.text = text;
    this.ttlMs = ttlMs;
  }

  started(): CacheEvent {
    const { id, key } = this.operation;
    return { type: "cache.set.started", operation: id, key, ttlMs: this.ttlMs };
  }

  completed(): CacheEvent {
    const { id, key } = this.operation;
    return { type: "cache.set.completed", operation: id, key };
  }

  run(operation: Operation): Promise<void> {
    return this.policy.set(operation, this.resolveText(), this.ttlMs);
  }

  alone(): typeof DONE | undefined {
    return this.policy.alone?.set(this.operation, this.resolveText(), this.ttlMs) === true ? DONE : undefined;
  }

  content(): Content | null {
    try {
      return { value: this.resolveText(), ttlMs: this.ttlMs };
    } catch {
      return null;
    }
  }

  private resolveText(): string {
    return typeof this.text === "string" ? this.text : this.text();
  }
}

function createCompareAndSet(parts: KeyedParts, calls: KeyCalls): Writes["compareAndSet"] {
  const { generations, policy, policyName, values } = parts;
  const { updateTtlMs, limits, timing } = parts.resolved;
  const { check, jittered, ticketFor } = calls;

  function throwUnsupported(): never {
    throw new NotSupportedError(
      `the policy ${policy.adopted ?? policyName} cannot compare and set; the policies paxos, multi-paxos and async-primary can`,
    );
  }
  const swap = createSwap(parts, calls, policy.compareAndSet ?? throwUnsupported);

  return async function compareAndSet<T>(
    key: string,
    expected: string | null,
    value: unknown,
    ttlMs = updateTtlMs,
    options?: OperationOptions,
  ): Promise<Swap<T>> {
    const { deadlineMs = timing.deadlineMs } = options ?? {};
    let encoded = "";
    const fullKey = check(key, options, deadlineMs, () => {
      requireVersion(expected);
      requireTtl(ttlMs, limits);
      encoded = values.encode(value);
      if (policy.compareAndSet === undefined) throwUnsupported();
    });
    const lifetimeMs = jittered(ttlMs);
    const time = new CallTime(parts, deadlineMs);
    let versionToReplace = expected;
    const ticket = ticketFor(key, SWAP, options)?.keep() ?? null;
    const now = ticket?.afterDeletedTags(generations.now) ?? generations.now;
    /** The expected version may be that of a value with a deleted tag, until its tags have been checked. */
    let stopsAtTags = expected !== null;
    const beforeChange = (held: CacheRecord | null): void => {
      const isTagged = held !== null && hasTags(held.value ?? "");
      const isStopped = stopsAtTags && isTagged && formatVersion(lastChange(held)) === expected;
      // A caller that expects no value makes further attempts to replace a value with a deleted tag.
      const mayReplace = expected === null && (versionToReplace !== null || isTagged);
      ticket?.beforeSwap(isStopped ? "surely" : mayReplace ? "maybe" : "no");
    };
    try {
      for (;;) {
        const { isSet, version, value } = await swap(
          fullKey,
          versionToReplace,
          encoded,
          lifetimeMs,
          time.leftMs,
          options,
          ticket,
          { beforeChange, stopsAtTags },
        );
        if (isSet) return { isSet, version };
        const { json, tags } = value === null ? { json: null } : decodeStored(value);
        if (json === null) {
          if (versionToReplace === expected) return { isSet, version, value: undefined };
          // The previous attempt found a value with a deleted tag, but that value is gone now. Retry with the
          // caller's expected version.
          versionToReplace = expected;
          continue;
        }
        const hasDeletedTag = tags !== undefined && (await isDeleted(now, tags, time.leftMs));
        if (!hasDeletedTag) {
          if (!stopsAtTags || version !== expected) return { isSet, version, value: values.decode<T>(json) };
          stopsAtTags = false;
          continue;
        }
        if (expected !== null) return { isSet, version: null, value: undefined };
        // The caller expects no value, and a value with a deleted tag counts as none. Replace it.
        versionToReplace = version;
      }
    } finally {
      ticket?.end();
    }
  };
}

function createSwap(
  { client }: KeyedParts,
  { write }: KeyCalls,
  compareAndSet: NonNullable<PolicyNode["compareAndSet"]>,
) {
  return function swap(
    fullKey: string,
    expected: string | null,
    text: string,
    ttlMsMax: number,
    deadlineMs: number,
    options: OperationOptions | undefined,
    ticket: Ticket | null,
    { beforeChange, stopsAtTags }: Pick<Operation, "beforeChange" | "stopsAtTags">,
  ): Promise<PolicySwap> {
    const operation = client.begin("compareAndSet", fullKey, deadlineMs, options?.context);
    operation.beforeChange = beforeChange;
    operation.stopsAtTags = stopsAtTags;
    const ttlMs = ttlOf(client, operation, ttlMsMax, options);
    const eventFields = { operation: operation.id, key: fullKey };
    return resultOf(
      write<PolicySwap>({
        operation,
        started: () => ({ type: "cache.compare_and_set.started", ...eventFields, expected, ttlMs }),
        completed: ({ isSet, version }) => ({
          type: "cache.compare_and_set.completed",
          ...eventFields,
          isSet,
          version,
        }),
        failed: "cache.compare_and_set.error",
        ticket,
        run: (running) => compareAndSet(running, expected, text, ttlMs),
        effectOf: ({ isSet }) => (isSet ? "changed" : "conflict"),
      }),
    );
  };
}

function createDelete(
  { client, policy, resolved }: KeyedParts,
  { check, write, ticketFor }: KeyCalls,
): Writes["delete"] {
  return async (key, options) => {
    const { deadlineMs = resolved.timing.deadlineMs } = options ?? {};
    const fullKey = check(key, options, deadlineMs);
    const operation = client.begin("delete", fullKey, deadlineMs, options?.context);
    const eventFields = { operation: operation.id, key: fullKey };
    return resultOf(
      write({
        operation,
        started: () => ({ type: "cache.delete.started", ...eventFields }),
        completed: () => ({ type: "cache.delete.completed", ...eventFields }),
        failed: "cache.delete.error",
        ticket: ticketFor(key, PUT, options),
        content: () => ({ value: null, ttlMs: 0 }),
        run: policy.delete,
        alone: () => (policy.alone?.delete?.(operation) === true ? DONE : undefined),
      }),
    );
  };
}

/** @param options may have an absolute expiry time, which only the Redis server passes: see `exact-end.ts` */
export function ttlOf(
  client: ClientOperations,
  { startedMs }: PendingOperation,
  ttlMsMax: number,
  options: OperationOptions | undefined,
): number {
  const endMs = endIn(options);
  return endMs === undefined ? ttlMsMax : ttlUntil(endMs, ttlMsMax, client.wallMsOf(startedMs));
}
