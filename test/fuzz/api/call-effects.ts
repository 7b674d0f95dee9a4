/** Models every single-key call: its documented effect in each state of the key. */
import { oneOf } from "../harness/random.ts";
import { type Call, DEFAULT_TTL_MS, type DrawCall, drawTtl, entryOf, PRESENT } from "./drawn-calls.ts";
import { DEAD_TAG, freshOf, LIVE_TAG, untaggedState } from "./key-states.ts";
import { UPDATES } from "./update-effects.ts";

const OTHER_VERSION = "1.nobody@1";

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
    next: { ...untaggedState(8, ttlMs ?? DEFAULT_TTL_MS), tags },
    starts: ttlMs === Infinity ? {} : { ttlMs: ttlMs ?? DEFAULT_TTL_MS },
  };
};

const remove: DrawCall = () => {
  const run: Call["run"] = ({ part, key, options }) => part.delete(key, options);
  return { name: "delete", kind: "delete", run, result: undefined, next: null };
};

/** The replicas extend a value before its tags are read, so a deleted tag changes only the result. */
const touch: DrawCall = (held, pick) => {
  const ttlMs = drawTtl(pick) ?? 1;
  const isTouched = held !== null && held.value !== undefined && held.leftMs > 0;
  return {
    name: `touch for ${ttlMs} ms`,
    kind: "touch",
    run: ({ part, key, options }) => part.touch(key, ttlMs, options),
    result: isTouched && !held.tags.includes(DEAD_TAG),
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
    // The version is not checked if the value's tag was deleted (`isDead`), because a failed compare-and-set
    // may still return that value's version.
    result: isSet ? { isSet, version } : { isSet, value: fresh?.value, ...(!isDead && { version }) },
    next: isSet ? untaggedState(8, ttlMs ?? DEFAULT_TTL_MS) : undefined,
    starts: expected === PRESENT || isDead ? {} : { expected },
    ends: { isSet, ...(!isDead && { version }) },
  };
};

export function callsOf(policy: string): readonly DrawCall[] {
  const usual = [read, read, read, set, remove, touch];
  if (policy === "async-primary") return [...usual, compareAndSet, compareAndSet];
  if (policy !== "paxos") return usual;
  return [...usual, compareAndSet, compareAndSet, ...UPDATES];
}
