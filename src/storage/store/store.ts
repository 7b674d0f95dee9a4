import type { Atom } from "@phyxius/atom";
import { countEvictions, countExpirations } from "../../base/observe/counting.ts";
import type { Hooks } from "../../base/hooks.ts";
import { ENTRY, isGenerationKey, LOG_KEY } from "../../base/key-names.ts";
import { LruEvictor } from "./eviction.ts";
import { type CacheRecord, isForgotten, isNewer } from "../../base/record.ts";
import { type CacheState, copyOf, recordsOf, withParts } from "../../base/state.ts";
import type { HeldVersion } from "../../base/messages.ts";
import { compareMaybeVersions } from "../../base/version.ts";
import type { TtlClock } from "../ttl/ttl-clock.ts";
import { type RecordMap, VALUES } from "../../base/records/record-map.ts";
import { bytesOf, type Content, isLarger } from "../../base/records/record-bytes.ts";
import { type EntryRoom, type Growth, Room, type RoomOptions } from "./room.ts";
import type { Change, NoteChanges } from "./record-index.ts";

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

export interface StoreOptions extends RoomOptions {
  readonly hooks?: Pick<Hooks, "holds" | "onKey" | "witness"> | undefined;
  /** How long expired and deleted records are kept; null for those that are kept until they are dropped. */
  readonly graceMs: number | null;
  /** How long after its expiry a value is freed, while the heap has room. `Infinity` by default. */
  readonly freeAfterMs?: number | undefined;
  /** Notified of every change but `dropForgotten`, before anybody else hears. */
  readonly onChange?: NoteChanges | undefined;
}

/** More than one, so that values are freed faster than they are written. */
const FREED_PER_WRITE = 2;

const ANY_ENTRY: CacheRecord = {
  key: LOG_KEY,
  version: { counter: 0, node: "", incarnation: 1 },
  value: "",
  expireAtMs: 0,
  operation: ENTRY.new,
};

/** Changes that become one change of the state. */
interface Draft {
  records: RecordMap;
  readonly changes: Change[];
}

export function createStore(
  state: Atom<CacheState>,
  ttl: Pick<TtlClock, "nowMs" | "asSetNow">,
  options: StoreOptions,
): Store {
  const { graceMs, freeAfterMs = Infinity, hooks, onChange } = options;
  const room = new Room(options);
  const recoveredUpTo = recordsOf(state).counterMax;
  let evictor = options.eviction === "lru" ? new LruEvictor() : null;
  let isCollecting = false;
  /** What `apply` was given, and the state does not have yet. */
  let pending: (Draft & { readonly arrived: CacheRecord[] }) | null = null;
  /** The position of the entry of a log that the store holds under `LOG_KEY`; null for none. */
  let entryAt = positionOf(recordsOf(state).observed().get(LOG_KEY));
  const latest = (): RecordMap => pending?.records ?? recordsOf(state);
  hooks?.holds?.("bytes of records that are gone", () => {
    const records = recordsOf(state).observed();
    const values = records.page(VALUES).records;
    const bytes = values.reduce((sum, record) => sum + bytesOf(record), 0);
    return Math.abs(records.bytes - bytes) + Math.abs(records.valueCount - values.length);
  });
  hooks?.holds?.(
    "differences between values and those that may be evicted",
    () => evictor?.differencesFrom(recordsOf(state).observed()) ?? 0,
  );

  function isPast(record: CacheRecord, nowMs: number): boolean {
    return graceMs !== null && isForgotten(record, nowMs, graceMs);
  }

  /** Whether the record must be kept instead of what is held now. */
  function isWanted(record: CacheRecord, held: CacheRecord | undefined, nowMs: number): boolean {
    return held === undefined || isNewer(record, held) || isPast(held, nowMs);
  }

  function commitPending(): void {
    const draft = pending;
    pending = null;
    if (draft !== null) commitWrites(draft, draft.arrived, ttl.nowMs());
  }

  function begin(): Draft {
    commitPending();
    return { records: recordsOf(state), changes: [] };
  }

  function put(draft: Draft, held: CacheRecord | undefined, record: CacheRecord): void {
    // After its first change, the draft has a map of its own.
    draft.records =
      draft.changes.length > 0
        ? draft.records.putInPlace(record, recordsOf(state))
        : draft.records.put(record);
    draft.changes.push({ held, record, hash: draft.records.hashOf(record.key) });
    evictor?.noteHeld(draft.records, record);
    if (record.key === LOG_KEY) entryAt = positionOf(record);
  }

  /** A later record proves that the entry must not be repeated, so the entry has to go before that record can. */
  function freeEntry(draft: Draft): void {
    if (entryAt === null || draft.records.counterMax <= entryAt) return;
    entryAt = null;
    freeValue(draft, LOG_KEY);
  }

  /** An entry needs room as a new key does. */
  function takes(records: RecordMap, record: CacheRecord, held: CacheRecord | undefined): boolean {
    if (record.key !== LOG_KEY || record.value === null) return room.takes(records, record, held);
    return record.operation === ENTRY.repeated
      ? room.heapTakes(records, record, held)
      : room.takes(records, record, undefined);
  }

  function remove(draft: Draft, key: string): void {
    const held = draft.records.get(key);
    if (held !== undefined) draft.changes.push({ held, record: undefined, hash: draft.records.hashOf(key) });
    evictor?.noteDropped(draft.records, key);
    draft.records = draft.records.remove(key);
  }

  function freeValue(draft: Draft, key: string): void {
    const held = draft.records.get(key);
    // Of a hidden record not even the version stays.
    if (held === undefined) remove(draft, key);
    else put(draft, held, { ...held, value: null });
  }

  function freeExpired(draft: Draft, nowMs: number, countMax: number): boolean {
    const valueEndMs = room.isHeapShort(draft.records) ? nowMs : nowMs - freeAfterMs;
    if (draft.records.valueEndMs > valueEndMs) return false;
    const { records, next } = draft.records.page({ ...VALUES, valueEndMs }, countMax);
    for (const { key } of records) freeValue(draft, key);
    return next !== null;
  }

  /** Returns how many values had to make way. @param arrived those that are larger than all the room go first */
  function evict(draft: Draft, arrived: readonly CacheRecord[], nowMs: number): number {
    if (evictor === null || !room.mustEvict(draft.records)) return 0;
    // Where nodes have different limits, they come from other replicas.
    const tooLarge = arrived.filter(
      (record) =>
        !room.fits(record) && record.key !== LOG_KEY && !room.fits(draft.records.get(record.key) ?? record),
    );
    const before = draft.changes.length;
    while (room.mustEvict(draft.records)) {
      const key = tooLarge.pop()?.key ?? evictor.next(draft.records, nowMs);
      if (key === undefined) break;
      hooks?.onKey?.(
        "evicted",
        key,
        room.isHeapShort(draft.records)
          ? undefined
          : {
              values: () => draft.records.observed().values(VALUES),
              recordsMax: options.recordsMax,
              bytesMax: options.bytesMax ?? Infinity,
            },
      );
      freeValue(draft, key);
    }
    return draft.changes.length - before;
  }

  let isLimitWatched = hooks?.onKey !== undefined;

  /** Policies reserve capacity for writes in progress, so they may reject a value before the store is full. */
  function reportNearLimit(records: RecordMap, isTooLarge = false): void {
    if (!isLimitWatched || (!isTooLarge && room.freeShare(records) > 0.5 && !room.isHeapShort(records)))
      return;
    isLimitWatched = false;
    hooks?.onKey?.("near-limit", "");
  }

  /** @param rest the state with whatever else changes */
  function commit({ records, changes }: Draft, rest: CacheState = state.deref()): void {
    const before = recordsOf(state);
    if (records === before) return;
    reportNearLimit(records);
    const next = copyOf(rest);
    next.records = records;
    state.reset(next);
    onChange?.(changes, before, records);
  }

  function commitWrites(draft: Draft, arrived: readonly CacheRecord[], nowMs: number): void {
    freeEntry(draft);
    freeExpired(draft, nowMs, FREED_PER_WRITE * arrived.length);
    const evicted = evict(draft, arrived, nowMs);
    commit(draft, evicted === 0 ? state.deref() : countEvictions(state.deref(), evicted));
  }

  /** The records, after expired values have made way if a write would be refused otherwise. */
  function withRoom(): RecordMap {
    const records = latest();
    if (!room.isHeapShort(records) || !room.isFull(records)) return records;
    const draft = begin();
    freeExpired(draft, ttl.nowMs(), FREED_PER_WRITE);
    commit(draft);
    return draft.records;
  }

  /** A log may lack evictions, and limits may have changed, so a node may read more values than it may keep. */
  function evictAtStart(): void {
    const draft = begin();
    if (evictor === null || draft.records.size === 0) return;
    const tooLarge: CacheRecord[] = [];
    for (const record of draft.records.values(VALUES)) {
      evictor.noteHeld(draft.records, record);
      if (!room.fits(record) && record.key !== LOG_KEY) tooLarge.push(record);
    }
    if (evict(draft, tooLarge, ttl.nowMs()) > 0)
      state.reset(withParts(state.deref(), { records: draft.records }));
  }
  evictAtStart();
  reportNearLimit(recordsOf(state));

  function keepOnly(keys: readonly string[]): void {
    const before = recordsOf(state);
    const draft: Draft = { records: before.emptied(), changes: [] };
    evictor &&= new LruEvictor();
    for (const key of keys) {
      const record = before.get(key);
      if (record === undefined) continue;
      put(draft, undefined, record);
      draft.records.markVoted(key, before.isVoted(record));
    }
    const { records } = draft;
    state.reset(withParts(state.deref(), { records }));
    onChange?.([], records, records);
  }

  function raise(forgotten: number, promisedUpTo: number): void {
    const next = raised(state.deref(), forgotten, promisedUpTo);
    if (next !== state.deref()) state.reset(next);
  }

  function peek(key: string): CacheRecord | undefined {
    // The node notices a step back of its clock only when it looks. It must do so before it stores a new key, or that ends early.
    const nowMs = ttl.nowMs();
    const record = (pending ?? state.deref()).records.get(key);
    return record === undefined || isPast(record, nowMs) ? undefined : ttl.asSetNow(record);
  }

  function isStub({ key, value, expireAtMs }: CacheRecord): boolean {
    return (
      evictor !== null &&
      value === null &&
      expireAtMs > ttl.nowMs() &&
      key !== LOG_KEY &&
      !isGenerationKey(key)
    );
  }

  return {
    evicts: evictor !== null,
    get(key) {
      const record = peek(key);
      if (record === undefined) return undefined;
      evictor?.noteUsed(latest(), key);
      hooks?.witness?.used?.(key);
      return record;
    },
    peek,
    observed: () => latest().observed(),
    recentKeys: (skipped) => evictor?.recentKeys(recordsOf(state), skipped) ?? [],
    restore(records) {
      const nowMs = ttl.nowMs();
      const draft = begin();
      for (const { key, version, value } of records) {
        const held = draft.records.get(key);
        if (value === null || held?.value !== null || held.expireAtMs <= nowMs) continue;
        if (compareMaybeVersions(held.version, version) === 0 && room.fits({ key, value }))
          put(draft, held, { ...held, value });
      }
      commitWrites(draft, [], nowMs);
    },
    isStub,
    evictLike(stubs) {
      const draft = begin();
      for (const { key, version } of stubs) {
        const held = draft.records.get(key);
        if (held === undefined || held.value === null || compareMaybeVersions(held.version, version) !== 0)
          continue;
        hooks?.witness?.followsEviction?.(key);
        freeValue(draft, key);
      }
      commit(draft, countEvictions(state.deref(), draft.changes.length));
    },
    isFull: (held) => room.isFull(withRoom(), held),
    fits(record) {
      const fits = room.fits(record);
      if (!fits) reportNearLimit(latest(), true);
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
    apply(record) {
      const records = latest();
      const held = records.get(record.key);
      if (!isWanted(record, held, ttl.nowMs())) return true;
      if (!takes(records, record, held)) return false;
      pending ??= { records, changes: [], arrived: [] };
      pending.arrived.push(record);
      put(pending, held, record);
      if (!isCollecting || room.mustEvict(pending.records)) commitPending();
      return true;
    },
    together(work) {
      isCollecting = true;
      try {
        work();
      } finally {
        isCollecting = false;
        commitPending();
      }
    },
    commit: commitPending,
    applyAll(records) {
      const nowMs = ttl.nowMs();
      const { membership, catchUp } = state.deref();
      // A change of members ends when the new replicas have everything, and a node that has started votes when it has. Until
      // then only the heap is a limit. The same goes for the records of an entry that it has taken.
      const isOfEntry = entryAt !== null && records.some(({ version }) => version.counter === entryAt);
      const mustKeepAll = membership.configuration.previous !== null || !catchUp.isDone || isOfEntry;
      const draft = begin();
      let hadRoom = true;
      for (const record of records) {
        const held = draft.records.get(record.key);
        if (!isWanted(record, held, nowMs) || isPast(record, nowMs)) continue;
        if (mustKeepAll ? room.heapTakes(draft.records, record, held) : takes(draft.records, record, held))
          put(draft, held, record);
        else hadRoom = false;
      }
      commitWrites(draft, records, nowMs);
      return hadRoom;
    },
    wants(record) {
      const records = latest();
      const held = records.get(record.key);
      return isWanted(record, held, ttl.nowMs()) && takes(records, record, held);
    },
    wanted(records) {
      const nowMs = ttl.nowMs();
      const held = state.deref().records;
      return records.filter(
        (record) => isWanted(record, held.get(record.key), nowMs) && !isPast(record, nowMs),
      );
    },
    dropForgotten(countMax) {
      const endMs = ttl.nowMs() - (graceMs ?? Infinity);
      const draft = begin();
      const past = draft.records.page({ valueEndMs: endMs, tombstoneEndMs: endMs }, countMax).records;
      for (const { key } of past) remove(draft, key);
      if (past.length > 0)
        state.reset(countExpirations(withParts(state.deref(), { records: draft.records }), past.length));
      return past.length;
    },
    freeExpired(countMax) {
      const draft = begin();
      const isMore = freeExpired(draft, ttl.nowMs(), countMax);
      commit(draft);
      return isMore;
    },
    drop(held) {
      const draft = begin();
      freeEntry(draft);
      const freed = draft.changes.length;
      let forgotten = 0;
      for (const { key, version } of held) {
        if (compareMaybeVersions(draft.records.get(key)?.version ?? null, version) !== 0) continue;
        remove(draft, key);
        forgotten = Math.max(forgotten, version.counter);
      }
      const dropped = draft.changes.length - freed;
      commit(draft, countExpirations(raised(state.deref(), forgotten, 0), dropped));
      return dropped;
    },
    noteDropped(records) {
      for (const { key } of records) evictor?.noteDropped(recordsOf(state), key);
    },
    clear(isKept = () => false) {
      const draft = begin();
      let forgotten = 0;
      for (const { key, version } of draft.records.values()) {
        if (isKept(key)) continue;
        remove(draft, key);
        forgotten = Math.max(forgotten, version.counter);
      }
      // Others may still hold what they have replaced, and that must not count as this node's vote.
      commit(draft, raised(state.deref(), forgotten, forgotten));
    },
    dropAllBut(keys) {
      const { counterMax } = recordsOf(state);
      raise(counterMax, counterMax);
      keepOnly(keys);
    },

    noteFlush(keys) {
      raise(recordsOf(state).counterMax, 0);
      if (keys !== null) keepOnly(keys);
    },
    freeValues(keys) {
      const draft = begin();
      for (const key of keys) freeValue(draft, key);
      commit(draft);
    },
    forgotten: () => state.deref().forgotten,
    forgottenEver: () => Math.max(state.deref().forgotten, recoveredUpTo),
    promisedUpTo: () => state.deref().promisedUpTo,
    noteForgotten: (counter) => raise(counter, counter),
    notePromised: (counter) => raise(0, counter),
  };
}

function positionOf(entry: CacheRecord | undefined): number | null {
  return entry === undefined || entry.value === null ? null : entry.version.counter;
}

function raised(state: CacheState, forgotten: number, promisedUpTo: number): CacheState {
  if (forgotten <= state.forgotten && promisedUpTo <= state.promisedUpTo) return state;
  const next = copyOf(state);
  next.forgotten = Math.max(forgotten, state.forgotten);
  next.promisedUpTo = Math.max(promisedUpTo, state.promisedUpTo);
  return next;
}
