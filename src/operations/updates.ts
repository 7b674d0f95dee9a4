/**
 * Atomic read-modify-write operations: `update`, `updateEntry` and `increment`.
 *
 * The caller's function may run several times if other writes intervene. If it throws, the caller gets the
 * error and nothing changes.
 *
 * Checking whether a value's tag was deleted needs a separate read, which cannot happen inside the atomic
 * step. So an update that finds tags changes nothing, reads their generations, and starts again. If a tag is
 * deleted after that, the updated value is deleted too, because it keeps the old generations.
 */
import { requireAddend, requireChange, requireTtl } from "../base/arguments.ts";
import { InvalidArgumentError, NotSupportedError } from "../base/errors.ts";
import { decodeStored, encodeStored, type StoredValue, type Tags } from "../storage/store/stored-value.ts";
import { describe } from "../base/names.ts";
import { leave, type PolicyUpdate } from "../policies/policy.ts";
import { formatVersion, type Version } from "../base/version.ts";
import { publicRemainingMs } from "../storage/ttl/forever.ts";
import { absenceOf, type ChangeEntry } from "./absence.ts";
import { CallTime } from "./call-time.ts";
import { END, endIn, updateTtlUntil } from "./exact-end.ts";
import { type KeyCalls, type KeyedParts, resultOf } from "./key-calls.ts";
import type { EntryChange, KeyedOperations } from "./keyed-operations.ts";
import type { OperationOptions } from "./operation-options.ts";
import { UPDATE } from "./order/call-kinds.ts";
import { haveSameTags, isDeleted } from "./tags.ts";
import { keyText } from "../base/key-names.ts";

type UpdateOutcome =
  | { readonly kind: "done"; readonly result: unknown; readonly isChanged: boolean }
  | { readonly kind: "threw"; readonly error: unknown }
  /** The generations of the value's tags must be read first. Without `tags`, an earlier call has to do so. */
  | { readonly kind: "asks"; readonly tags: Tags | undefined };

/** When the operation started and when the current value expires, both by the TTL clock. */
interface UpdateTimes {
  readonly startedMs: number;
  readonly endMs: number;
}

const NOTHING: StoredValue = { json: null, staleMs: 0 };

const hasChanged = (end: UpdateOutcome): boolean => end.kind === "done" && end.isChanged;

type ComputeUpdate = (
  held: StoredValue,
  remainingMs: number,
  version: Version | null,
  times: UpdateTimes,
) => PolicyUpdate<UpdateOutcome>;

type RunUpdate = (
  key: string,
  change: ComputeUpdate,
  options: OperationOptions | undefined,
  requireMore: () => void,
) => Promise<unknown>;

type ReplaceValue = (
  held: StoredValue,
  json: string | null,
  ttlMs: number | undefined,
  result: unknown,
) => PolicyUpdate<UpdateOutcome>;

export function createUpdates(
  parts: KeyedParts,
  calls: KeyCalls,
): Pick<KeyedOperations, "update" | "updateEntry" | "increment"> {
  const { resolved, values } = parts;
  const { updateTtlMs, limits } = resolved;
  const { jittered } = calls;
  const run = createRunUpdate(parts, calls);

  /** Builds the update that stores `json`. @param ttlMs undefined keeps the value's remaining time */
  function replace(
    held: StoredValue,
    json: string | null,
    ttlMs: number | undefined,
    result: unknown,
  ): PolicyUpdate<UpdateOutcome> {
    const end: UpdateOutcome = { kind: "done", result, isChanged: true };
    const lifetimeMs = jittered(ttlMs ?? updateTtlMs);
    if (json === null) return { value: null, ttlMs: lifetimeMs, keepsEnd: false, result: end };
    const isKept = ttlMs === undefined;
    const { tags } = held;
    const text = encodeStored({ json, staleMs: isKept ? held.staleMs : 0, ...(tags && { tags }) });
    return { value: text, ttlMs: lifetimeMs, keepsEnd: isKept && held.json !== null, result: end };
  }

  async function update<T>(
    key: string,
    change: (value: T | undefined) => T | undefined,
    ttlMs?: number,
    options?: OperationOptions,
    requireMore: () => void = () => {},
  ): Promise<T | undefined> {
    function changed(held: StoredValue): PolicyUpdate<UpdateOutcome> {
      const value = change(held.json === null ? undefined : values.decode<T>(held.json));
      const json = value === undefined ? null : values.encode(value);
      // A missing value is deleted all the same, because the key may have a stale value or a running load.
      if (json !== null && json === held.json && ttlMs === undefined) {
        return leave({ kind: "done", result: value, isChanged: false });
      }
      return replace(held, json, ttlMs, value);
    }
    const updated = await run(key, changed, options, () => {
      requireChange(change);
      requireMore();
      if (ttlMs !== undefined) requireTtl(ttlMs, limits);
    });
    return updated as T | undefined;
  }

  return {
    update: (key, change, ttlMs, options) => update(key, change, ttlMs, options),
    updateEntry: createUpdateEntry(parts, run, replace),
    async increment(key, by = 1, ttlMs, options) {
      const change = (value: unknown = 0): number => add(key, value, by);
      const sum = await update<unknown>(key, change, ttlMs, options, () => requireAddend(by));
      return sum as number;
    },
  };
}

function createUpdateEntry(
  { client, clock, resolved, values }: KeyedParts,
  run: RunUpdate,
  replace: ReplaceValue,
): KeyedOperations["updateEntry"] {
  const { limits } = resolved;
  return async function updateEntry<T, Result>(
    key: string,
    change: ChangeEntry<T, Result>,
    options?: OperationOptions,
  ): Promise<Result> {
    function changed(
      held: StoredValue,
      leftMs: number,
      version: Version | null,
      times: UpdateTimes,
    ): PolicyUpdate<UpdateOutcome> {
      const { json } = held;
      const entry =
        json === null
          ? undefined
          : {
              value: values.decode<T>(json),
              remainingMs: publicRemainingMs(leftMs),
              version: version && formatVersion(version),
              ...(endIn(options) !== undefined && { [END]: client.wallMsOf(times.endMs) }),
            };
      const { next, result } = requireSynchronous(
        entry === undefined && endIn(options) !== undefined
          ? change(entry, absenceOf(version))
          : change(entry),
      );
      if (next === undefined) return leave({ kind: "done", result, isChanged: false });
      const { value, ttlMs } = next;
      if (ttlMs !== undefined) requireTtl(ttlMs, limits);
      const endMs = endIn(next);
      const lifetimeMs =
        endMs === undefined || ttlMs === undefined
          ? ttlMs
          : updateTtlUntil(endMs, ttlMs, {
              startedMs: client.wallMsOf(times.startedMs),
              nowMs: clock.now().wallMs,
              ttlMsMax: limits.ttlMsMax,
            });
      return replace(held, value === undefined ? null : values.encode(value), lifetimeMs, result);
    }
    return (await run(key, changed, options, () => requireChange(change))) as Result;
  };
}

/**
 * Returns a function that runs an atomic update. If the value has tags, the function first checks whether one
 * of them was deleted, and then repeats the update.
 */
function createRunUpdate(parts: KeyedParts, { check, write, ticketFor }: KeyCalls): RunUpdate {
  const { client, generations, policy, policyName } = parts;
  const { timing } = parts.resolved;

  function refuse(): never {
    throw new NotSupportedError(
      `the policy ${policy.adopted ?? policyName} cannot update a value in one step; the policies paxos and multi-paxos can`,
    );
  }

  return async function run(key, change, options, requireMore) {
    const { deadlineMs = timing.deadlineMs } = options ?? {};
    const { update: apply = refuse } = policy;
    const full = check(key, options, deadlineMs, () => {
      requireMore();
      if (policy.update === undefined) refuse();
    });
    const time = new CallTime(parts, deadlineMs);
    /** The last generations that were checked. The answer holds for every value that has the same ones. */
    let asked: { readonly tags: Tags; readonly isOver: boolean } | null = null;
    let startedMs = 0;
    const ticket = ticketFor(key, UPDATE, options);

    function decide(
      text: string | null,
      _counter: number,
      remainingMs: number,
      version: Version | null,
      expireAtMs = startedMs + remainingMs,
    ): PolicyUpdate<UpdateOutcome> {
      let held = text === null ? NOTHING : decodeStored(text);
      const { tags } = held;
      const isKnown =
        tags === undefined ||
        (asked !== null && haveSameTags(tags, asked.tags) && haveSameTags(asked.tags, tags));
      if (ticket?.mustRepeat(!isKnown) ?? !isKnown)
        return leave({ kind: "asks", tags: isKnown ? undefined : tags });
      if (tags !== undefined && asked?.isOver === true) held = NOTHING;
      try {
        return change(held, remainingMs - held.staleMs, version, {
          startedMs,
          endMs: expireAtMs - held.staleMs,
        });
      } catch (error) {
        return leave({ kind: "threw", error });
      }
    }

    try {
      for (;;) {
        const operation = client.begin("update", full, time.leftMs, options?.context);
        ({ startedMs } = operation);
        const trail = { operation: operation.id, key: full };
        const end = await resultOf(
          write<UpdateOutcome>({
            operation,
            started: () => ({ type: "cache.update.started", ...trail }),
            completed: (done) => ({ type: "cache.update.completed", ...trail, isChanged: hasChanged(done) }),
            failed: "cache.update.error",
            ticket,
            run: (running) => apply(running, decide),
            alone: () => policy.alone?.update(operation, decide),
            effectOf: (done) => (hasChanged(done) ? "changed" : "unchanged"),
          }),
        );
        if (end.kind === "threw") throw end.error;
        if (end.kind !== "asks") return end.result;
        if (end.tags === undefined) continue;
        const now = ticket?.afterDeletedTags(generations.now) ?? generations.now;
        asked = { tags: end.tags, isOver: await isDeleted(now, end.tags, time.leftMs) };
      }
    } finally {
      ticket?.end();
    }
  };
}

/** Rejects an async callback. Its promise has no `next`, so it would silently change nothing. */
function requireSynchronous<Result>(change: EntryChange<Result>): EntryChange<Result> {
  if (!(change instanceof Promise)) return change;
  change.catch(() => {});
  const problem = "the function of updateEntry returned a promise: it must not be async";
  throw new InvalidArgumentError("invalid-value", problem);
}

function add(key: string, value: unknown, by: number): number {
  if (typeof value !== "number") {
    throw new InvalidArgumentError("invalid-value", `${keyText(key)} is no number but ${describe(value)}`);
  }
  const sum = value + by;
  // Above the safe integer range, additions are rounded and increments can be lost.
  if (Math.abs(sum) <= Number.MAX_SAFE_INTEGER) return sum;
  throw new InvalidArgumentError(
    "invalid-value",
    `${keyText(key)} would be ${sum}, which cannot be counted exactly`,
  );
}
