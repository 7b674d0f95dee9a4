import type { Atom } from "@phyxius/atom";
import { ENTRY, isGenerationKey, LOG_KEY } from "../../base/key-names.ts";
import type { HeldVersion } from "../../base/messages.ts";
import { countEvictions, countExpirations } from "../../base/observe/counting.ts";
import type { CacheRecord } from "../../base/record.ts";
import { bytesOf, type Content, isLarger } from "../../base/records/record-bytes.ts";
import { type RecordMap, VALUES } from "../../base/records/record-map.ts";
import { type CacheState, copyOf, recordsOf, withParts } from "../../base/state.ts";
import { compareMaybeVersions } from "../../base/version.ts";
import type { TtlClock } from "../ttl/ttl-clock.ts";
import { type EntryRoom, type Growth, Room } from "./room.ts";
import { FREED_PER_WRITE, type StoreOptions, StoreWriter } from "./store-writer.ts";

/** The records of one replica. Keeps for each key the newest version it was ever given. */
export interface Store {
  /** Whether a full store evicts values. */
  readonly evicts: boolean;
  /** What is held of the key, live or not, ending by the clock as it is set now; but not what is past its grace. */
  get(key: string): CacheRecord | undefined;
  /** The same for background work: where values are evicted, this does not count as a use. */
  peek(key: string): CacheRecord | undefined;
  /** All records for an observer, also those of `together` that the state does not have yet. */
  observed(): RecordMap;
  /** The keys of values in the order of their last use, the latest first. None without eviction. The store must not change meanwhile. */
  recentKeys(skipped: number): Iterable<string>;
  /** Gives evicted values back: those of which just this version is held without its value. Others may be evicted for them. */
  restore(records: readonly CacheRecord[]): void;
  /**
   * Whether the record, from any replica, is the stub of an evicted value that another replica or a log may still have. A tombstone from a
   * clock that is ahead looks the same for a moment. Generations do not count, since only their versions matter.
   */
  isStub(record: CacheRecord): boolean;
  /** Evicts the values that have the same versions as these stubs of a peer. */
  evictLike(stubs: readonly CacheRecord[]): void;
  /** True while there is no room for another key; or for a larger value in the place of what is held. */
  isFull(held?: CacheRecord): boolean;
  /**
   * Whether a write may begin that leaves this here. What has begun is kept beyond the limits, up to a reserve: one replica may hold
   * it already, and then it can only be read if others hold it too.
   */
  hasRoomFor(record: Content): boolean;
  /** Whether an entry of a log may begin, by which the store would grow so much. */
  roomForEntry(growth: Growth, entry: Growth): EntryRoom;
  /** False for a value that could not stay if all others were evicted. Without eviction the last value may exceed the limit. */
  fits(record: Content): boolean;
  /** Which share is left of the room for what cannot make way: 1 for all. */
  freeShare(): number;
  /**
   * The same for records without a value, where values are evicted for their bytes; 1 elsewhere. Such values may never come near
   * their number, and what they leave of it is no room: there is no memory for it.
   */
  freeStubShare(): number;
  /**
   * The share of their capacity that stubs and tombstones use, by count or by heap. At 1, new keys are rejected. Without eviction, their
   * capacity is what the values leave. If the values leave none, the share is 0, because dropping tombstones would not help.
   */
  stubShare(): number;
  /** Whether the records take so much of the heap that nothing should be kept longer than it must. */
  isHeapShort(): boolean;
  /**
   * Keeps the record unless a newer one is held already. False when its key is new and the reserve is used up. Without
   * eviction nothing makes way for it, since a replica that forgets what it confirmed breaks the quorum it was part
   * of; with eviction an expired value does, or the one used longest ago, and leaves its version behind.
   */
  apply(record: CacheRecord): boolean;
  /** The same for many, in one change, leaving out what is past its grace. True when there was room for all. */
  applyAll(records: readonly CacheRecord[]): boolean;
  /**
   * Makes one change of the state of all that `work` applies. Meanwhile only the store has these records, so whoever reads the state
   * must `commit` first.
   */
  together(work: () => void): void;
  commit(): void;
  /** Whether `apply` would change anything. */
  wants(record: CacheRecord): boolean;
  /** The records that `applyAll` would keep, or would if there were room. */
  wanted(records: readonly CacheRecord[]): readonly CacheRecord[];
  /** Drops what is past its grace, where time alone decides. Returns how many that were. */
  dropForgotten(countMax?: number): number;
  /** Frees expired values, whose versions stay. Returns whether there are more. Each write does this for a few as well. */
  freeExpired(countMax: number): boolean;
  /** Drops the records that are of just these versions. Returns how many that were. */
  drop(held: readonly HeldVersion[]): number;
  /** Another part of the node is about to remove these records from the state. */
  noteDropped(records: readonly CacheRecord[]): void;
  /** Drops everything but what belongs to the keys that are kept. */
  clear(isKept?: (key: string) => boolean): void;
  /** The same in O(keys), for a node without peers. Nobody is notified of single records. */
  dropAllBut(keys: readonly string[]): void;
  /**
   * A flush is about to hide records, so later writes must get higher versions than any of them.
   * @param keys all that stay, if they are few: then the others are freed at once
   */
  noteFlush(keys: readonly string[] | null): void;
  /** Frees the values of these keys, which nobody will read again. Their versions stay. */
  freeValues(keys: readonly string[]): void;
  /** The highest counter of a version that was dropped, here or at whom this node caught up with; 0 for none. */
  forgotten(): number;
  /**
   * At least as high as `forgotten` ever was, in an earlier incarnation too. A journal does not record at once what was dropped, and has
   * those records instead.
   */
  forgottenEver(): number;
  /**
   * The highest counter that this node may have promised or voted for without remembering it; 0 for none. Where replicas have
   * dropped a record together, nothing of that kind is lost.
   */
  promisedUpTo(): number;
  /** Those with whom this node catches up have dropped or promised so much, and it may have done so with them. */
  noteForgotten(counter: number): void;
  notePromised(counter: number): void;
}

const ANY_ENTRY: CacheRecord = {
  key: LOG_KEY,
  version: { counter: 0, node: "", incarnation: 1 },
  value: "",
  expireAtMs: 0,
  operation: ENTRY.new,
};

export function createStore(
  state: Atom<CacheState>,
  ttl: Pick<TtlClock, "nowMs" | "asSetNow">,
  options: StoreOptions,
): Store {
  const { graceMs, hooks } = options;
  const room = new Room(options);
  const recoveredUpTo = recordsOf(state).counterMax;
  const writer = new StoreWriter(state, ttl, room, options);
  hooks?.holds?.("bytes of records that are gone", () => {
    const records = recordsOf(state).observed();
    const values = records.page(VALUES).records;
    const bytes = values.reduce((sum, record) => sum + bytesOf(record), 0);
    return Math.abs(records.bytes - bytes) + Math.abs(records.valueCount - values.length);
  });
  hooks?.holds?.(
    "differences between values and those that may be evicted",
    () => writer.evictor?.differencesFrom(recordsOf(state).observed()) ?? 0,
  );

  /** The records, after expired values have made way if a write would be refused otherwise. */
  function withRoom(): RecordMap {
    const records = writer.latest();
    if (!room.isHeapShort(records) || !room.isFull(records)) return records;
    const draft = writer.begin();
    writer.freeExpired(draft, ttl.nowMs(), FREED_PER_WRITE);
    writer.commit(draft);
    return draft.records;
  }

  function raise(forgotten: number, promisedUpTo: number): void {
    const next = raised(state.deref(), forgotten, promisedUpTo);
    if (next !== state.deref()) state.reset(next);
  }

  function peek(key: string): CacheRecord | undefined {
    // The node notices a step back of its clock only when it looks. It must do so before it stores a new key, or that ends early.
    const nowMs = ttl.nowMs();
    const record = (writer.pending ?? state.deref()).records.get(key);
    return record === undefined || writer.isPastGrace(record, nowMs) ? undefined : ttl.asSetNow(record);
  }

  function isStub({ key, value, expireAtMs }: CacheRecord): boolean {
    return (
      writer.evictor !== null &&
      value === null &&
      expireAtMs > ttl.nowMs() &&
      key !== LOG_KEY &&
      !isGenerationKey(key)
    );
  }

  return {
    evicts: writer.evictor !== null,
    get(key) {
      const record = peek(key);
      if (record === undefined) return undefined;
      writer.evictor?.noteUsed(writer.latest(), key);
      return record;
    },
    peek,
    observed: () => writer.latest().observed(),
    recentKeys: (skipped) => writer.evictor?.recentKeys(recordsOf(state), skipped) ?? [],
    restore(records) {
      const nowMs = ttl.nowMs();
      const draft = writer.begin();
      for (const { key, version, value } of records) {
        const held = draft.records.get(key);
        if (value === null || held?.value !== null || held.expireAtMs <= nowMs) continue;
        if (compareMaybeVersions(held.version, version) === 0 && room.fits({ key, value }))
          writer.put(draft, held, { ...held, value });
      }
      writer.commitWrites(draft, [], nowMs);
    },
    isStub,
    evictLike(stubs) {
      const draft = writer.begin();
      for (const { key, version } of stubs) {
        const held = draft.records.get(key);
        if (held === undefined || held.value === null || compareMaybeVersions(held.version, version) !== 0)
          continue;
        writer.freeValue(draft, key);
      }
      writer.commit(draft, countEvictions(state.deref(), draft.changes.length));
    },
    isFull: (held) => room.isFull(withRoom(), held),
    fits(record) {
      const fits = room.fits(record);
      if (!fits) writer.reportNearLimit(writer.latest(), true);
      return fits;
    },
    roomForEntry(growth, entry) {
      const records = withRoom();
      const found = room.forEntry(records, growth, entry);
      // The reserve frees up again, so a lack of it is no reason to split a transaction.
      return found === "enough" && !room.takes(records, ANY_ENTRY, undefined) ? "full" : found;
    },
    hasRoomFor(record) {
      if (!room.fits(record)) return false;
      const records = withRoom();
      const held = records.get(record.key);
      return (
        record.value === null ||
        !room.isFull(records, held) ||
        (held !== undefined && !isLarger(record, held))
      );
    },
    freeShare: () => room.freeShare(recordsOf(state)),
    freeStubShare: () => room.freeStubShare(recordsOf(state)),
    stubShare: () => room.stubShare(recordsOf(state)),
    isHeapShort: () => room.isHeapShort(recordsOf(state)),
    apply: (record) => writer.apply(record),
    together: (work) => writer.together(work),
    commit: () => writer.commitPending(),
    applyAll: (records) => writer.applyAll(records),
    wants(record) {
      const records = writer.latest();
      const held = records.get(record.key);
      return writer.isWanted(record, held, ttl.nowMs()) && writer.hasCapacityFor(records, record, held);
    },
    wanted(records) {
      const nowMs = ttl.nowMs();
      const held = state.deref().records;
      return records.filter(
        (record) =>
          writer.isWanted(record, held.get(record.key), nowMs) && !writer.isPastGrace(record, nowMs),
      );
    },
    dropForgotten(countMax) {
      const endMs = ttl.nowMs() - (graceMs ?? Infinity);
      const draft = writer.begin();
      const past = draft.records.page({ valueEndMs: endMs, tombstoneEndMs: endMs }, countMax).records;
      for (const { key } of past) writer.remove(draft, key);
      if (past.length > 0)
        state.reset(countExpirations(withParts(state.deref(), { records: draft.records }), past.length));
      return past.length;
    },
    freeExpired(countMax) {
      const draft = writer.begin();
      const isMore = writer.freeExpired(draft, ttl.nowMs(), countMax);
      writer.commit(draft);
      return isMore;
    },
    drop(held) {
      const draft = writer.begin();
      writer.freeEntry(draft);
      const freed = draft.changes.length;
      let forgotten = 0;
      for (const { key, version } of held) {
        if (compareMaybeVersions(draft.records.get(key)?.version ?? null, version) !== 0) continue;
        writer.remove(draft, key);
        forgotten = Math.max(forgotten, version.counter);
      }
      const dropped = draft.changes.length - freed;
      writer.commit(draft, countExpirations(raised(state.deref(), forgotten, 0), dropped));
      return dropped;
    },
    noteDropped(records) {
      for (const { key } of records) writer.evictor?.noteDropped(recordsOf(state), key);
    },
    clear(isKept = () => false) {
      const draft = writer.begin();
      let forgotten = 0;
      for (const { key, version } of draft.records.values()) {
        if (isKept(key)) continue;
        writer.remove(draft, key);
        forgotten = Math.max(forgotten, version.counter);
      }
      // Others may still hold what they have replaced, and that must not count as this node's vote.
      writer.commit(draft, raised(state.deref(), forgotten, forgotten));
    },
    dropAllBut(keys) {
      const { counterMax } = recordsOf(state);
      raise(counterMax, counterMax);
      writer.keepOnly(keys);
    },

    noteFlush(keys) {
      raise(recordsOf(state).counterMax, 0);
      if (keys !== null) writer.keepOnly(keys);
    },
    freeValues(keys) {
      const draft = writer.begin();
      for (const key of keys) writer.freeValue(draft, key);
      writer.commit(draft);
    },
    forgotten: () => state.deref().forgotten,
    forgottenEver: () => Math.max(state.deref().forgotten, recoveredUpTo),
    promisedUpTo: () => state.deref().promisedUpTo,
    noteForgotten: (counter) => raise(counter, counter),
    notePromised: (counter) => raise(0, counter),
  };
}

function raised(state: CacheState, forgotten: number, promisedUpTo: number): CacheState {
  if (forgotten <= state.forgotten && promisedUpTo <= state.promisedUpTo) return state;
  const next = copyOf(state);
  next.forgotten = Math.max(forgotten, state.forgotten);
  next.promisedUpTo = Math.max(promisedUpTo, state.promisedUpTo);
  return next;
}
