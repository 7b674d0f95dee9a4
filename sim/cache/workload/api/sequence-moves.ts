/**
 * The moves that a client performs on a private key. Each move checks its result and returns the key's
 * expected state afterwards.
 */
import { type Entry, InvalidArgumentError, type Namespace } from "../../../../src/index.ts";
import { endOf, FOREVER_MS, must } from "./api-call.ts";
import {
  type Expected,
  isValue,
  KEY,
  NO_VERSION,
  NOTHING,
  sayValue,
  type Sequence,
  SHORT_MS,
  STALE_MS,
  type SequenceMove,
  TIMES_MS,
  ttlOf,
  valueOf,
  waitForEnd,
} from "./known-key.ts";
import { isUpTo } from "./ttl-changes.ts";
import { changeElsewhere } from "./peer-programs.ts";
import { lookUpOrLoad } from "./load-methods.ts";

const ELSEWHERE = ["set", "delete", "clear", "deleteTag"] as const;

/** Whether enough time remains to wait for a short TTL to expire. */
function canWait({ left }: Sequence): boolean {
  return left().deadlineMs >= 2 * SHORT_MS;
}

function afterDeletedTag(expected: Expected): Expected {
  return expected.isTagged === true ? { ...NOTHING, hasVersion: true } : expected;
}

const NO_CHANGE = new Error("no change");

function throwIt(): never {
  throw NO_CHANGE;
}

type Limit = ReturnType<Sequence["left"]>;

const FAILING: readonly ((part: Namespace, limit: Limit) => Promise<unknown>)[] = [
  function itsChangeThrew(part, limit) {
    return part.update(KEY, throwIt, undefined, limit);
  },
  function itsChangeOfAnEntryThrew(part, limit) {
    return part.updateEntry(KEY, throwIt, limit);
  },
  function itsValueCannotBeStored(part, limit) {
    return part.update(KEY, () => new Map(), undefined, limit);
  },
  function itsTimeToLiveIsNone(part, limit) {
    return part.updateEntry(KEY, () => ({ result: null, next: { value: 1, ttlMs: -1 } }), limit);
  },
  function itsSumIsNotExact(part, limit) {
    return part.increment(KEY, Number.MAX_SAFE_INTEGER + 1, undefined, limit);
  },
];

export const MOVES: Readonly<Record<string, SequenceMove>> = {
  async set(sequence) {
    const { part, tag, left, pick } = sequence;
    const value = pick(1000);
    const ttlMs = ttlOf(sequence);
    const isTagged = pick(2) === 0;
    if (pick(3) === 0) {
      const written = (await part.setMany([[KEY, value]], ttlMs, left())).get(KEY);
      if (written?.status === "failed") throw written.error;
      return { value, ttlMs };
    }
    const tags = isTagged && { tags: [tag] };
    await part.set(KEY, value, ttlMs, { ...tags, ...left() });
    return { value, ttlMs, isTagged };
  },

  async setForAMoment(sequence) {
    const { part, left, pick, expected } = sequence;
    if (!canWait(sequence)) return expected;
    await part.set(KEY, pick(1000), SHORT_MS, left());
    await waitForEnd(sequence);
    return NOTHING;
  },

  async delete({ part, left }) {
    await part.delete(KEY, left());
    return NOTHING;
  },

  /**
   * Changes the key's TTL and checks the result. If the value is already stale, the new TTL sets how much
   * longer it may be served as stale.
   */
  async touch(sequence) {
    const { part, left, expected } = sequence;
    const ttlMs = ttlOf(sequence);
    const isThere = await part.touch(KEY, ttlMs, left());
    const { stale, hasVersion } = expected;
    if (hasVersion === true) return expected;
    must(
      isThere === (isValue(expected) || stale !== undefined),
      `a touch of ${sayValue(expected)} said ${isThere}`,
    );
    if (!isThere) return expected;
    if (stale === undefined) return { ...expected, ttlMs: Math.max(ttlMs, expected.ttlMs ?? 0) };
    return ttlMs > STALE_MS ? { value: stale, ttlMs, isTagged: expected.isTagged === true } : expected;
  },

  async load(sequence) {
    const { part, tag, left, pick, expected } = sequence;
    const value = pick(3) === 0 ? undefined : pick(1000);
    const isTagged = pick(2) === 0;
    const isBrief = pick(3) === 0 && canWait(sequence);
    const ttlMs = isBrief ? SHORT_MS : ttlOf(sequence);
    const isKept = pick(5) > 0;
    const times = {
      ttlMs: pick(2) === 0 && isKept ? ttlMs : () => (isKept ? ttlMs : 0),
      negativeTtlMs: TIMES_MS[0],
      staleMs: isBrief ? STALE_MS : pick(2) * 1000,
    };
    // Fail if the cache is unavailable, because a load that skips the lookup would leave the key's state
    // unknown.
    const whenUnavailable = "fail";
    let calls = 0;
    const loader = () => {
      calls++;
      return value;
    };
    const tags = isTagged && { tags: [tag] };
    const way = pick(2);
    const load = () =>
      lookUpOrLoad(way, part, KEY, loader, { ...times, whenUnavailable, ...tags, ...left() });
    const before = part.getStats();
    const loaded = await load();
    const now = part.getStats();
    const isFound = isValue(expected) || expected.stale !== undefined;
    const [hits, misses] = [now.hits - before.hits, now.misses - before.misses];
    sequence.internalCheck(
      hits === (isFound ? 1 : 0) && hits + misses === 1,
      `a load of ${sayValue(expected)} counts as ${hits} hits and ${misses} misses`,
    );
    if (expected.stale !== undefined) {
      const got = `${loaded.status} ${String(valueOf(loaded))}`;
      must(got === `stale ${expected.stale}`, `${sayValue(expected)} was loaded as ${got}`);
      // The refresh runs in the background, so the key's state is unknown from now on.
      return null;
    }
    if (isValue(expected) || (expected.value === null && calls === 0)) {
      must(calls === 0, `${sayValue(expected)} was loaded again`);
      must(
        valueOf(loaded) === expected.value,
        `${sayValue(expected)} was loaded as ${String(valueOf(loaded))}`,
      );
      return expected;
    }
    must(calls === 1, `the loader of a missing value was called ${calls} times`);
    must(
      valueOf(loaded) === (value ?? null),
      `${String(value)} was loaded, and the caller got ${String(valueOf(loaded))}`,
    );
    // With a TTL of 0, the loaded value goes to this caller only and is not stored.
    if (!isKept && value !== undefined) {
      await load();
      must(calls === 2, `${value} was loaded for one caller only, and another one got it`);
      return expected;
    }
    if (loaded.status === "loaded" && !loaded.isStored) return null;
    if (value === undefined) return { value: null };
    if (!isBrief) return { value, ttlMs, isTagged };
    await waitForEnd(sequence);
    return { ...NOTHING, stale: value, isTagged };
  },

  async increment(sequence) {
    const { part, left, pick, expected } = sequence;
    const ttlMs = pick(2) === 0 ? undefined : ttlOf(sequence);
    const sum = (expected.value ?? 0) + 1;
    const found = await part.increment(KEY, 1, ttlMs, left());
    must(found === sum, `${sayValue(expected)} was incremented to ${found}`);
    return changed(expected, sum, ttlMs);
  },

  async update(sequence) {
    const { part, left, pick, expected } = sequence;
    const isDeleted = pick(4) === 0;
    const next = pick(1000);
    let seen: number | undefined;
    await part.update<number>(
      KEY,
      (value) => {
        seen = value;
        return isDeleted ? undefined : next;
      },
      undefined,
      left(),
    );
    must(seen === (expected.value ?? undefined), `an update of ${sayValue(expected)} met ${String(seen)}`);
    return isDeleted ? NOTHING : changed(expected, next);
  },

  /**
   * The update function throws or returns something that cannot be stored. The update must fail and change
   * nothing.
   */
  async failingUpdate({ part, left, pick, expected }) {
    const fail = FAILING[pick(FAILING.length)] as (typeof FAILING)[number];
    const { error } = await endOf(fail(part, left()));
    must(error !== null, `an update of ${sayValue(expected)} succeeded though ${fail.name}`);
    if (error !== NO_CHANGE && !(error instanceof InvalidArgumentError)) throw error;
    return expected;
  },

  /** The update function sees the value with its metadata, and may leave it unchanged. */
  async updateEntry({ part, left, pick, expected }) {
    const { version } = await part.read<number>(KEY, left());
    const next = [undefined, { value: undefined }, { value: pick(1000) }][pick(3)];
    const seen = await part.updateEntry<number, Entry<number> | undefined>(
      KEY,
      (entry) => ({ result: entry, next }),
      left(),
    );
    const value = seen?.value;
    must(value === (expected.value ?? undefined), `an update of ${sayValue(expected)} met ${String(value)}`);
    if (seen !== undefined) {
      must(seen.version === version, `an update met the version ${seen.version}, and a read ${version}`);
      const { ttlMs = 0 } = expected;
      must(
        isUpTo(ttlMs, seen.remainingMs),
        `an update met a value for ${ttlMs} ms with ${seen.remainingMs} ms`,
      );
    }
    if (next === undefined) return expected;
    if (next.value !== undefined) return changed(expected, next.value);
    return expected.value === null ? null : NOTHING;
  },

  /** Writes twice with the version from one read. The second write must fail and return the current value. */
  async compareAndSet(sequence) {
    const { part, left, pick, expected, versions } = sequence;
    const [first, second] = [pick(1000), pick(1000)];
    const ttlMs = ttlOf(sequence);
    const { value, version: seen } = await part.read<number>(KEY, left());
    must(value === (expected.value ?? undefined), `${sayValue(expected)} was read as ${String(value)}`);
    const peeked = part.peek<number>(KEY);
    // With more than one node, a peek may return an older version.
    const isAlone = sequence.cache.members().members.length === 1;
    const isRight = !isAlone || peeked === undefined || peeked.version === seen;
    must(isRight, `a peek named the version ${peeked?.version}, and a read ${seen}`);
    // A value that is stale, or whose tag was deleted, keeps its version. A version seen earlier is certain
    // not to match only in the other cases.
    const isOver = expected.hasVersion !== true && expected.stale === undefined;
    const outdated = isOver ? [...versions].filter((version) => version !== seen) : [];
    const other = outdated[pick(outdated.length + 1)] ?? NO_VERSION;
    const wrong = await part.compareAndSet<number>(KEY, other, second, ttlMs, left());
    must(!wrong.isSet, `a compare-and-set of ${sayValue(expected)} succeeded with the version ${other}`);
    const there = wrong.isSet ? second : wrong.value;
    must(there === value, `a compare-and-set of ${sayValue(expected)} met ${String(there)}`);
    const swap = await part.compareAndSet<number>(KEY, seen, first, ttlMs, left());
    must(swap.isSet, `a compare-and-set of ${sayValue(expected)} met another version`);
    const late = await part.compareAndSet<number>(KEY, seen, second, ttlMs, left());
    must(!late.isSet, `a compare-and-set of ${sayValue(expected)} succeeded twice`);
    const met = late.isSet ? undefined : late.value;
    must(met === first, `${first} was written, and a late compare-and-set met ${String(met)}`);
    must(late.version === swap.version, `a late compare-and-set met another version than was written`);
    for (const version of [seen, swap.version]) if (version !== null) versions.add(version);
    return { value: first, ttlMs };
  },

  async deleteTag({ cache, tag, left, expected }) {
    await cache.deleteTag(tag, left());
    return afterDeletedTag(expected);
  },

  async clear({ part, left }) {
    await part.clear(left());
    return NOTHING;
  },

  async elsewhere(sequence) {
    const { part, namespace, tag, left, pick, expected } = sequence;
    const by = ELSEWHERE[pick(ELSEWHERE.length)] as (typeof ELSEWHERE)[number];
    const value = pick(1000);
    await changeElsewhere(sequence, pick(1000), { by, namespace, key: KEY, tag, value });
    // Read from the replicas, because a near copy may stay stale until this node has seen a newer version.
    const found = (await part.read<number>(KEY, left())).value;
    const next =
      by === "set" ? { value, ttlMs: FOREVER_MS } : by === "deleteTag" ? afterDeletedTag(expected) : NOTHING;
    must(
      found === (next.value ?? undefined),
      `${sayValue(next)} was read as ${String(found)} after ${by} at another node`,
    );
    return next;
  },
};

/**
 * Returns the expected state after an update. Without an explicit TTL, the new value keeps the previous one's
 * TTL.
 */
function changed({ value, ...before }: Expected, next: number, ttlMs?: number): Expected {
  const kept = value === undefined || value === null ? {} : before;
  return { ...kept, value: next, ttlMs: ttlMs ?? kept.ttlMs ?? Infinity };
}
