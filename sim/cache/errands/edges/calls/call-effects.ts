/** Every call on one key, and what the docs say that it does in each state of the key. */
import type { Entry, EntryChange, KeyedOperations, OperationOptions } from "../../../../../src/index.ts";
import type { Pick } from "../../drawn-messages.ts";
import { oneOf } from "../timed-cluster.ts";
import { DEAD_TAG, freshOf, type Held, LIVE_TAG, plain } from "./key-states.ts";

export const DEFAULT_TTL_MS = 777;
/** Stands for the version of the value that is there after the call. */
export const PRESENT = "the present version";
const OTHER_VERSION = "1.nobody@1";
const THROWN = new RangeError("the program does not like the value");

export interface Target {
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

type DrawCall = (held: Held | null, pick: Pick) => Call;

const drawTtl = (pick: Pick): number | undefined => oneOf(pick, [undefined, undefined, 200, 400, Infinity]);

function entryOf(held: Held | null): Entry | undefined {
  const fresh = freshOf(held);
  if (fresh === null) return undefined;
  return { value: fresh.value, version: PRESENT, remainingMs: fresh.leftMs - fresh.staleMs };
}

const read: DrawCall = (held, pick) => {
  const entry = entryOf(held);
  const isNegative = held !== null && held.value === undefined;
  const [name, result] = oneOf(pick, [
    ["get", entry?.value],
    ["remainingMs", entry?.remainingMs],
    ["read", entry ?? { value: undefined, version: null, remainingMs: 0 }],
    [
      "lookup",
      entry
        ? { status: "hit", value: entry.value, version: PRESENT }
        : { status: isNegative ? "negative" : "miss" },
    ],
  ] as const);
  const ends = entry ? { type: "cache.get.hit", version: PRESENT } : { type: "cache.get.miss" };
  return { name, kind: "get", run: ({ part, key, options }) => part[name](key, options), result, ends };
};

const set: DrawCall = (_held, pick) => {
  const [ttlMs, tags] = [drawTtl(pick), oneOf(pick, [[], [LIVE_TAG]])];
  return {
    name: `set for ${ttlMs} ms with ${tags.length} tags`,
    kind: "set",
    run: ({ part, key, options }) => part.set(key, 8, ttlMs, { ...options, tags }),
    result: undefined,
    next: { ...plain(8, ttlMs ?? DEFAULT_TTL_MS), tags },
    starts: ttlMs === Infinity ? {} : { ttlMs: ttlMs ?? DEFAULT_TTL_MS },
  };
};

const remove: DrawCall = () => {
  const run: Call["run"] = ({ part, key, options }) => part.delete(key, options);
  return { name: "delete", kind: "delete", run, result: undefined, next: null };
};

const touch: DrawCall = (held, pick) => {
  const ttlMs = drawTtl(pick) ?? 1;
  const isTouched = held !== null && held.value !== undefined && held.leftMs > 0;
  return {
    name: `touch for ${ttlMs} ms`,
    kind: "touch",
    run: ({ part, key, options }) => part.touch(key, ttlMs, options),
    result: isTouched,
    next: isTouched ? { ...held, leftMs: Math.max(held.leftMs, ttlMs) } : undefined,
    starts: { ttlMs },
    ends: { isTouched },
  };
};

const compareAndSet: DrawCall = (held, pick) => {
  const [fresh, ttlMs] = [freshOf(held), drawTtl(pick)];
  const expected = oneOf(pick, [null, OTHER_VERSION, fresh && PRESENT]);
  const isSet = expected === (fresh && PRESENT);
  const isDead = held?.tags.includes(DEAD_TAG) === true;
  const version = isSet || fresh !== null ? PRESENT : null;
  return {
    name: `compareAndSet of ${expected} for ${ttlMs} ms`,
    kind: "compare_and_set",
    run: (to) =>
      to.part.compareAndSet(to.key, expected === PRESENT ? to.version : expected, 8, ttlMs, to.options),
    // The caller may hear the version of a value whose tag was deleted.
    result: isSet ? { isSet, version } : { isSet, value: fresh?.value, ...(!isDead && { version }) },
    next: isSet ? plain(8, ttlMs ?? DEFAULT_TTL_MS) : undefined,
    starts: expected === PRESENT || isDead ? {} : { expected },
    ends: { isSet, ...(!isDead && { version }) },
  };
};

/** An update keeps the tags of the value that it finds, and without a time of its own also its times. */
function updated(fresh: Held | null, value: unknown, ttlMs: number | undefined): Held | null {
  if (value === undefined) return null;
  if (fresh !== null && ttlMs === undefined) return { ...fresh, value };
  return { ...plain(value, ttlMs ?? DEFAULT_TTL_MS), tags: fresh?.tags ?? [] };
}

function asUpdate(name: string, run: Call["run"], result: unknown, next?: Held | null): Call {
  return { name, kind: "update", run, result, next, ends: { isChanged: next !== undefined } };
}

const update: DrawCall = (held, pick) => {
  const [fresh, ttlMs] = [freshOf(held), drawTtl(pick)];
  const change = oneOf<(value: unknown) => unknown>(pick, [
    (old) => old,
    (old) => [String(old)],
    () => undefined,
    () => null,
  ]);
  const value = change(fresh?.value);
  const next = value === fresh?.value && ttlMs === undefined ? undefined : updated(fresh, value, ttlMs);
  const run: Call["run"] = ({ part, key, options }) => part.update(key, change, ttlMs, options);
  return asUpdate(`update to ${JSON.stringify(value)} for ${ttlMs} ms`, run, value, next);
};

const updateEntry: DrawCall = (held, pick) => {
  const [fresh, entry, ttlMs] = [freshOf(held), entryOf(held), drawTtl(pick)];
  const next = oneOf(pick, [
    undefined,
    ...[8, null, fresh?.value, undefined].map((value) => ({ value, ttlMs })),
  ]);
  const run: Call["run"] = ({ part, key, options, version }) =>
    part.updateEntry(
      key,
      (seen) => ({ next, result: seen?.version === version ? { ...seen, version: PRESENT } : seen }),
      options,
    );
  return asUpdate(
    `updateEntry to ${JSON.stringify(next)}`,
    run,
    entry,
    next && updated(fresh, next.value, ttlMs),
  );
};

const increment: DrawCall = (held, pick) => {
  const [fresh, ttlMs, by] = [freshOf(held), drawTtl(pick), oneOf(pick, [undefined, -7, 0.5])];
  const name = `increment by ${by} for ${ttlMs} ms`;
  const run: Call["run"] = ({ part, key, options }) => part.increment(key, by, ttlMs, options);
  if (fresh?.value === null) return asUpdate(name, run, { code: "invalid-value" });
  const sum = Number(fresh?.value ?? 0) + (by ?? 1);
  return asUpdate(name, run, sum, updated(fresh, sum, ttlMs));
};

const failingUpdate: DrawCall = (_held, pick) => {
  const [change, result] = oneOf<readonly [() => unknown, unknown]>(pick, [
    [
      () => {
        throw THROWN;
      },
      THROWN,
    ],
    [() => ({ next: { value: 8, ttlMs: oneOf(pick, [0, -1, Number.NaN]) } }), { code: "invalid-ttl" }],
    [() => ({ next: { value: Number.NaN } }), { code: "invalid-value" }],
    [() => Promise.resolve({ next: { value: 8 } }), { code: "invalid-value" }],
  ]);
  const run: Call["run"] = ({ part, key, options }) =>
    part.updateEntry(key, change as () => EntryChange<void>, options);
  return asUpdate("updateEntry with a wrong function", run, result);
};

/** The calls that the policy supports. */
export function callsOf(policy: string): readonly DrawCall[] {
  const usual = [read, read, read, set, remove, touch];
  if (policy === "async-primary") return [...usual, compareAndSet, compareAndSet];
  if (policy !== "paxos") return usual;
  return [
    ...usual,
    compareAndSet,
    compareAndSet,
    update,
    update,
    updateEntry,
    updateEntry,
    increment,
    failingUpdate,
  ];
}
