/**
 * Frees the values of cleared namespaces and deleted tags. Reads no longer find them, but those without an
 * expiry would fill the node for ever. Each replica frees its own copies, and keeps their versions.
 */
import { inBackground, ms, type TimerHandle } from "@phyxius/clock";
import { CacheError, StoppedError } from "../base/errors.ts";
import { generationIn } from "../base/generation-record.ts";
import { hashText } from "../base/hash.ts";
import { generationKeyOf, namedKeyOf, tagKeyOf } from "../base/key-names.ts";
import type { Timing } from "../base/options.ts";
import type { CacheRecord } from "../base/record.ts";
import { VALUES } from "../base/records/record-map.ts";
import { recordsOf } from "../base/state.ts";
import { after } from "../base/timers.ts";
import { formatVersion, type Version } from "../base/version.ts";
import { prefixIn } from "../replication/key-counts.ts";
import { decodeStored, hasTags } from "../storage/store/stored-value.ts";
import { asWorkUnderWay, keptAfterClearMs } from "./generation-users.ts";
import type { Generations } from "./generations.ts";
import type { OperationHost } from "./host.ts";
import { eachOf, requireCacheError } from "./many.ts";

/** How many lookups a round may spend on generations that turn out to be current. */
const LOOKUPS_MAX = 16;
/**
 * How many pages of records a round searches for deleted tags, and how many further records it may search
 * for each value that it frees. So the search costs little, except where it finds much.
 */
const SEARCH = { pages: 8, recordsPerFreed: 64 };

export function freeClearedNamespaces(node: OperationHost, generations: Generations, timing: Timing): void {
  const { clock, state, store, counts, steps, operations } = node;
  let unasked: string[] = [];
  let wait: TimerHandle | undefined;
  operations.onEnd(() => wait?.cancel());

  /** The key prefixes that have values. Only a large store keeps an index of them. */
  function prefixes(): string[] {
    const records = recordsOf(state);
    if (records.size > steps.recordsMax) return counts.prefixes();
    return [...new Set(records.page(VALUES).records.map(({ key }) => prefixIn(key) ?? ""))];
  }

  async function hasEnded(prefix: string): Promise<boolean> {
    const { namespace, generation = "" } = namedKeyOf(prefix) ?? {};
    if (namespace === undefined) return false;
    const group = generationKeyOf(namespace);
    return (
      mayHaveEnded(node, group, generation) &&
      isBefore(generation, await presentOf(generations, group, timing))
    );
  }

  async function endedAmong(asked: readonly string[]): Promise<string[]> {
    const results = await eachOf(asked, LOOKUPS_MAX, hasEnded);
    return asked.filter((_, place) => results[place]);
  }

  repeatOnceUsed(node, "namespace", timing, async () => {
    if (unasked.length === 0) unasked = prefixes();
    const found: string[] = [];
    // Ask about more prefixes for as long as some have ended, so that many clears are freed together.
    for (let count = -1; count < found.length && unasked.length > 0;) {
      count = found.length;
      found.push(...(await endedAmong(unasked.splice(-LOOKUPS_MAX))));
    }
    if (found.length === 0) return;
    await new Promise<void>(
      (resolve) => (wait = after(inBackground(clock), keptAfterClearMs(timing), resolve)),
    );
    // Ask again, because a policy that can lose its last writes may have lost the `clear` meanwhile.
    await asWorkUnderWay(node, async () => {
      const ended = new Set(await endedAmong(found));
      // Each prefix takes at least one step, so for many prefixes one pass through all values is faster.
      for (const prefix of ended.size * steps.recordsMax < recordsOf(state).size ? ended : [""]) {
        for (let from: number | null = 0; from !== null; await nextStep(node)) {
          const { records, next } = counts.pageFor(prefix, from, steps.recordsMax);
          store.freeValues(records.map(({ key }) => key).filter((key) => ended.has(prefixIn(key) ?? "")));
          from = next;
        }
      }
    });
  });
}

/**
 * No index says which values have a tag, so each round searches some more records. A value is freed without a
 * wait, because every operation checks the tags of a value after it has read it.
 */
export function freeDeletedTags(node: OperationHost, generations: Generations, timing: Timing): void {
  const { state, store, steps } = node;
  let from = 0;

  repeatOnceUsed(node, "tag", timing, () => asWorkUnderWay(node, round));

  async function round(): Promise<void> {
    const known = new Map<string, Version | null>();
    let lookupsLeft = LOOKUPS_MAX;

    async function hasDeletedTag(text: string): Promise<boolean> {
      const lookupsBefore = lookupsLeft;
      for (const [tag, generation] of Object.entries(decodeStored(text).tags ?? {})) {
        const group = tagKeyOf(tag);
        if (!mayHaveEnded(node, group, generation)) continue;
        if (!known.has(group)) {
          lookupsLeft--;
          known.set(group, await presentOf(generations, group, timing));
        }
        if (!isBefore(generation, known.get(group) ?? null)) continue;
        lookupsLeft = lookupsBefore + 1;
        return true;
      }
      return false;
    }

    for (let recordsLeft = SEARCH.pages * steps.recordsMax; recordsLeft > 0; await nextStep(node)) {
      const { records, next } = recordsOf(state).page({ ...VALUES, from }, steps.recordsMax);
      const deleted: CacheRecord[] = [];
      from = next ?? 0;
      for (const record of records) {
        if (record.value === null || !hasTags(record.value)) continue;
        if (lookupsLeft <= 0) {
          from = hashText(record.key);
          break;
        }
        if (await hasDeletedTag(record.value)) deleted.push(record);
      }
      // A key may have been written again during the lookups.
      const unchanged = deleted.filter(({ key, value }) => recordsOf(state).get(key)?.value === value);
      if (unchanged.length > 0) store.freeValues(unchanged.map(({ key }) => key));
      if (from === 0 || lookupsLeft <= 0) return;
      recordsLeft += SEARCH.recordsPerFreed * unchanged.length - steps.recordsMax;
    }
  }
}

/** Runs one round at a time, from when the store first holds a value of that kind of group. */
function repeatOnceUsed(
  { clock, counts, operations }: OperationHost,
  kind: "namespace" | "tag",
  { expiryMs }: Timing,
  round: () => Promise<void>,
): void {
  let isRunning = false;
  counts.onFirst(kind, () => {
    const timer = inBackground(clock).interval(ms(expiryMs), () => {
      if (isRunning) return;
      isRunning = true;
      // A `StoppedError` ends the round, and the timer has been cancelled by then.
      void round().then(() => (isRunning = false), requireCacheError);
    });
    operations.onEnd(() => timer.cancel());
  });
}

/** Resolves after a pause for other work, or never if the node stops first. */
export function nextStep({ steps }: OperationHost): Promise<void> {
  return new Promise((resolve) =>
    steps.later(() => {
      resolve();
      return false;
    }),
  );
}

/** A replica of the group's generation key needs no lookup as long as its own record shows no change. */
function mayHaveEnded({ membership, state }: OperationHost, group: string, generation: string): boolean {
  if (!membership.mayHold(group)) return true;
  const held = state.deref().records.get(group);
  return held !== undefined && formatVersion(generationIn(held)) !== generation;
}

/** Returns null if the group was never deleted, or if its generation cannot be read now. */
async function presentOf(generations: Generations, group: string, timing: Timing): Promise<Version | null> {
  try {
    return await generations.toFree(group, timing.deadlineMs, false);
  } catch (error) {
    if (!(error instanceof CacheError) || error instanceof StoppedError) throw error;
    return null;
  }
}

/** A formatted version starts with its counter, which `parseInt` extracts. */
function isBefore(generation: string, present: Version | null): boolean {
  return present !== null && (generation === "" || Number.parseInt(generation, 10) < present.counter);
}
