/**
 * API operations that write a private key, or one that all clients write in the same way, and then check what
 * the cache returns.
 */
import { ms } from "@phyxius/clock";
import { type Namespace, NotSupportedError, CacheError, StoreFullError } from "../../../../src/index.ts";
import type { KeyPage, ListOptions } from "../../../../src/operations/key-listing.ts";
import { NEAR_STALE_MS } from "../../adapter/cache-settings.ts";
import {
  endOf,
  type ApiCall,
  API_NAMESPACE,
  FOREVER_MS,
  must,
  PATIENT_MS,
  repeated,
  SPARE_MS,
  isFailure,
} from "./api-call.ts";
import { NO_VERSION } from "./known-key.ts";
import { isUpTo } from "./ttl-changes.ts";
import { changeSomewhere } from "./peer-programs.ts";

const LIST_LENGTH = 20;
const PAUSE_MS = 4;
/** A TTL that outlasts any run. */
const LASTING_MS = 3_600_000;

const UPDATES = [updateDeleted, addToList, writeTogether] as const;

export async function update(apiCall: ApiCall): Promise<void> {
  await (UPDATES[apiCall.number % UPDATES.length] as (typeof UPDATES)[number])(apiCall);
}

/**
 * Deletes a value through its tag, then updates it on one node while another node sets it. The set must not
 * be lost.
 */
async function updateDeleted(apiCall: ApiCall): Promise<void> {
  const { cache, id, left } = apiCall;
  const tag = `updated ${id}`;
  const part = cache.namespace(API_NAMESPACE);
  await part.set(tag, "old", FOREVER_MS, { tags: [tag], ...left() });
  await cache.deleteTag(tag, left());
  const updated = endOf(part.update<string>(tag, (value = "") => `${value}, updated`, FOREVER_MS, left()));
  await changeSomewhere(apiCall, { by: "set", namespace: API_NAMESPACE, key: tag, tag, value: "new" });
  if ((await updated).error !== null) return;
  const found = (await part.get<string>(tag, left())) ?? "nothing";
  must(found.startsWith("new"), `"new" was written during an update, and ${found} was found after both`);
}

/** Appends to a list twice concurrently. Neither update may be lost or applied twice. */
async function addToList({ cache, key, id, left }: ApiCall): Promise<void> {
  const part = cache.namespace(API_NAMESPACE);
  const add = async (name: string): Promise<void> => {
    const change = (ids: string[] = []): string[] => [...ids, name].slice(-LIST_LENGTH);
    const ids = await part.update(`list of ${key}`, change, FOREVER_MS, left());
    must(ids?.at(-1) === name, `an update returned a list without its own change: ${String(ids)}`);
    must(new Set(ids).size === ids?.length, `an update was made twice: ${String(ids)}`);
  };
  const ends = await Promise.all([endOf(add(id)), endOf(add(`${id} too`))]);
  const problem = ends.find(({ error }) => error !== null);
  if (problem !== undefined) throw problem.error;
}

const CLEARINGS = [clearHere, writeAfterClearing, clearElsewhere] as const;

export async function clear(apiCall: ApiCall): Promise<void> {
  await (CLEARINGS[apiCall.number % CLEARINGS.length] as (typeof CLEARINGS)[number])(apiCall);
}

/**
 * Another node clears a namespace that this node uses. Reads may return the old value only within the
 * staleness bound, and never after a read has missed.
 */
async function clearElsewhere(apiCall: ApiCall): Promise<void> {
  const { cache, clock, id, left } = apiCall;
  const namespace = `${API_NAMESPACE} cleared elsewhere for ${id}`;
  const part = cache.namespace(namespace);
  await part.set("value", id, FOREVER_MS, left());
  let end: { readonly error: unknown; readonly atMs: number } | null = null;
  const change = { by: "clear", namespace, key: "value", tag: "", value: "" } as const;
  void endOf(changeSomewhere(apiCall, change)).then(({ error }) => {
    end = { error, atMs: clock.now().monoMs };
  });
  for (let isGone = false; ; await clock.sleep(ms(PAUSE_MS))) {
    const { error, atMs } = end ?? { error: null, atMs: Number.POSITIVE_INFINITY };
    if (error !== null) throw error;
    const sinceMs = clock.now().monoMs - atMs;
    // `left()` throws once the operation's deadline has passed. That ends the loop even if `peek` keeps
    // finding a locally cached value.
    const limit = left();
    const { value } = part.peek<string>("value") ?? { value: await part.get<string>("value", limit) };
    const isLate = isGone || sinceMs > NEAR_STALE_MS;
    must(
      value === undefined || !isLate,
      `${value} was found though its namespace had been cleared, and that was ${sinceMs} ms ago`,
    );
    isGone = value === undefined;
    if (isGone && sinceMs >= 0) return;
  }
}

/** Another node clears a namespace that this node uses. A value written afterwards must survive. */
async function writeAfterClearing(apiCall: ApiCall): Promise<void> {
  const { cache, clock, id, left } = apiCall;
  const namespace = `${API_NAMESPACE} before ${id}`;
  const part = cache.namespace(namespace);
  await part.set("value", "old", FOREVER_MS, left());
  await changeSomewhere(apiCall, { by: "clear", namespace, key: "value", tag: "", value: "" });
  await part.set("value", id, FOREVER_MS, left());
  if (left().deadlineMs <= NEAR_STALE_MS + SPARE_MS) return;
  // Until the staleness bound has passed, a read may still return the cleared value.
  await clock.sleep(ms(NEAR_STALE_MS + 1));
  const found = await part.get("value", left());
  must(
    found === id,
    `${id} was written after its namespace had been cleared, and ${String(found)} was found`,
  );
}

async function clearHere({ cache, key, id, left }: ApiCall): Promise<void> {
  const part = cache.namespace(`${API_NAMESPACE} of ${key}`);
  await part.set("value", id, FOREVER_MS, left());
  const { version } = await part.read("value", left());
  await part.clear(left());
  must((await part.get("value", left())) !== id, `${id} was found after its namespace had been cleared`);
  if (version === null) return;
  await part.set("value", `${id}, after that`, FOREVER_MS, left());
  const { isSet } = await swapped(part, "value", version, id, left());
  must(!isSet, `the version ${version} was still valid after its namespace had been cleared`);
}

/**
 * Attempts a compare-and-set that is expected to fail. A policy that does not support it counts as a failure
 * to set.
 */
async function swapped(
  part: Namespace,
  key: string,
  version: string,
  value: string,
  limit: { readonly deadlineMs: number },
): Promise<{ readonly isSet: boolean; readonly value?: unknown }> {
  const { value: swap, error } = await endOf(part.compareAndSet(key, version, value, FOREVER_MS, limit));
  if (error !== null && !(error instanceof NotSupportedError)) throw error;
  return swap ?? { isSet: false };
}

/**
 * Checks that deleting a tag removes every value that has the tag, even a value with several tags, and no
 * other value.
 */
export async function deleteTag({ cache, key, id, left }: ApiCall): Promise<void> {
  const part = cache.namespace(API_NAMESPACE);
  const own = `tag of ${id}`;
  const lasting = `lasting for ${id}`;
  const gone = `gone with ${id}`;
  await part.set(gone, id, FOREVER_MS, { tags: [key], ...left() });
  await part.set(lasting, id, FOREVER_MS, { tags: [own], ...left() });
  await part.set(`tagged ${key}`, id, FOREVER_MS, { tags: [own, key], ...left() });
  await cache.deleteTag(key, left());
  const found = await part.get(`tagged ${key}`, left());
  must(found !== id, `${id} was found after its tag had been deleted`);
  const { isSet, value } = await swapped(part, gone, NO_VERSION, id, left());
  must(
    !isSet && value === undefined,
    `a compare-and-set met "${String(value)}" after its tag had been deleted`,
  );
  const kept = await part.get(lasting, left());
  must(kept === id, `"${lasting}" was gone after a tag had been deleted that it did not have`);
}

/**
 * The test of listings chooses a small page size so that it reads at least this many pages, if there are
 * enough keys.
 */
const SMALL_PAGES_MIN = 10;

/** Writes a key that is never deleted, and checks that some page of a listing contains it. */
export async function list({ cache, key, id, left, isUndisturbed }: ApiCall): Promise<void> {
  const mustEnd = isUndisturbed && left().deadlineMs >= PATIENT_MS;
  const listed = `listed ${key}`;
  await cache.namespace(API_NAMESPACE).set(listed, id, FOREVER_MS, left());
  let isFound = false;
  let from: number | null = 0;
  const halfMs = left().deadlineMs / 2;
  for (let pages = 0, found = 0; from !== null; pages++) {
    // With a small `bytesPerKeyPage`, each key takes a round trip and the listing may run out of time. That
    // is not a bug, so stop early if the listing has made steady progress.
    const isSteady = found >= SMALL_PAGES_MIN && 2 * found >= pages;
    if (isSteady && left().deadlineMs < halfMs / 2) return;
    // The namespace grows during the run and each page costs round trips, so switch to large pages when time
    // is short.
    const isLate = pages >= SMALL_PAGES_MIN && left().deadlineMs < halfMs;
    const page: ListOptions = { namespace: API_NAMESPACE, from, count: isLate ? undefined : 2 };
    const { keys, next }: KeyPage = await repeated(left, (limit) =>
      cache.listKeys({ ...page, ...(isUndisturbed ? left() : limit) }),
    ).catch((error: unknown) => {
      const isWasted = mustEnd && pages >= SMALL_PAGES_MIN && 2 * found < pages;
      must(
        !isWasted,
        `nothing went wrong, and a listing ran out of time after ${found} keys on ${pages} pages`,
      );
      throw error;
    });
    found += keys.length;
    isFound ||= keys.includes(listed);
    must(next === null || next > from, `the page of keys from ${from} is followed by that from ${next}`);
    from = next;
  }
  must(isFound, `"${listed}" was stored, and is on no page of the keys`);
  // Count a namespace that has a single key. The count may be 0 if the counting replica has not received the
  // key yet, but must never exceed 1.
  const alone = `${API_NAMESPACE} with ${key}`;
  await cache.namespace(alone).set("value", id, FOREVER_MS, left());
  const count = await repeated(left, (limit) => cache.countKeys({ namespace: alone, ...limit }));
  must(count <= 1, `of the single key of "${alone}", ${count} were counted`);
}

/** Checks the remaining TTL of a private key after a set and a touch, and then deletes the key. */
export async function remaining({ cache, id, left }: ApiCall): Promise<void> {
  const part = cache.namespace(API_NAMESPACE);
  const own = `lasting ${id}`;
  await part.set(own, id, LASTING_MS, left());
  const { value, remainingMs } = await part.read(own, left());
  must(value === id, `"${own}" was stored for an hour, and was not found`);
  must(isUpTo(LASTING_MS, remainingMs), `"${own}" was stored for an hour, and ends in ${remainingMs} ms`);
  must(await part.touch(own, FOREVER_MS, left()), `"${own}" could not be touched`);
  const leftMs = (await part.remainingMs(own, left())) ?? 0;
  must(isUpTo(FOREVER_MS, leftMs), `"${own}" was given years, and ends in ${leftMs} ms`);
  await part.delete(own, left());
  const { status } = await part.lookup(own, left());
  must(status === "miss" || status === "unavailable", `"${own}" was deleted, and is a ${status}`);
}

/** A deadline shorter than most writes take, so that this caller gives up while the others wait. */
const HURRIED_MS = 1;

/**
 * Several callers write a key concurrently through one node, which may coalesce the writes. The final value
 * must come from a write that did not definitely fail.
 */
async function writeTogether({
  cache,
  id,
  clock,
  number,
  isCalm,
  mayBeFlushed,
  left,
}: ApiCall): Promise<void> {
  // Use a key outside any namespace, so that the writes need not first look up the namespace's generation.
  const key = `${API_NAMESPACE} written together by ${id}`;
  const { deadlineMs } = left();
  const hurried = { deadlineMs: Math.min(HURRIED_MS, deadlineMs) };
  const set = (value: string, limit = left()) => endOf(cache.set(key, value, FOREVER_MS, limit));
  const startMs = clock.now().monoMs;
  const isDeleted = number % 2 === 0;
  const ends = await Promise.all([
    set("first"),
    set("second"),
    set("third"),
    isDeleted ? endOf(cache.delete(key, hurried)) : set("fourth", hurried),
  ]);
  const isFull = ends.some(({ error }) => error instanceof StoreFullError);
  const isLate = clock.now().monoMs - startMs >= deadlineMs;
  must(
    !(isCalm && isFull && isLate),
    `there was no room for one of several writes of "${key}", and another one never came to its turn`,
  );
  for (const { error } of ends) if (error !== null && !isFailure(error)) throw error;
  const names = ["first", "second", "third", isDeleted ? undefined : "fourth"];
  const mayBeThere = names.filter((_, place) => mayHaveHappened(ends[place]?.error));
  // The key may be absent if every write failed or if the cluster was flushed.
  if (mayBeFlushed === true || ends.every(({ error }) => error !== null)) mayBeThere.push(undefined);
  const { value } = await cache.read<string>(key, left());
  must(
    mayBeThere.includes(value),
    `"${String(value)}" was found after several callers had written "${key}", of whom it can only be ${mayBeThere.join(" or ")}`,
  );
}

function mayHaveHappened(error: unknown): boolean {
  return error === null || (error instanceof CacheError && error.code === "indeterminate");
}
