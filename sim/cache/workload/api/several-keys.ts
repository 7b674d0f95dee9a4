/**
 * API operations that involve several keys or nodes, any of which may fail. Each operation has its own
 * namespace, so it knows the expected contents.
 */
import { ms } from "@phyxius/clock";
import { type Cache, IndeterminateError, type Namespace, UnavailableError } from "../../../../src/index.ts";
import { nodesOf } from "../../../../src/base/configuration.ts";
import type { KeyPage, ListOptions } from "../../../../src/operations/key-listing.ts";
import {
  API_NAMESPACE,
  type ApiCall,
  createLatch,
  endOf,
  entriesOf,
  failKnown,
  FOREVER_MS,
  isUnanswered,
  must,
} from "./api-call.ts";
import { areSame, askHolders, type Change, changeSomewhere, type Holder } from "./peer-programs.ts";
import { loadedValue } from "./load-methods.ts";

const KEYS = ["a", "b", "c", "d", "e", "f"];
/**
 * The number of times that keys are counted or listed. Frequent attempts catch a peer both just after it
 * stops responding and after it is suspected.
 */
const LOOKS = 12;
const LIST_MS = 400;
const COUNT_MS = 100;
const PAUSE_MS = 50;
const LAST_MS = 800;
/** A deadline that is enough for a batch unless a fault is active. */
const SHORT_MS = 150;
const LOAD_MS = 200;

const BEFORE = "before";
const AFTER = "after";
const ENDS = ["deleteTag", "clear", "deleteTag", "delete", "set"] as const;

/**
 * The source changes during a load, and the key is then deleted or set, possibly on another node. The
 * outdated loaded value must not be found afterwards.
 */
export async function overtake(apiCall: ApiCall): Promise<void> {
  const { cache, clock, key, id, number, left } = apiCall;
  const namespace = `${API_NAMESPACE} overtaking ${id}`;
  const part = cache.namespace(namespace);
  const by = ENDS[number % ENDS.length] as (typeof ENDS)[number];
  const change: Change = { by, namespace, key: "value", tag: `source of ${id}`, value: AFTER };
  // With near copies, a node may keep reading a cleared namespace until it next checks for clears.
  const unawareMs = by === "clear" && apiCall.staleMsMax > 0 ? apiCall.staleMsMax + 1 : 0;
  let source = BEFORE;
  const { opened: hasBegun, open: begin } = createLatch();
  const { opened: isChanged, open: end } = createLatch();

  async function load(): Promise<string> {
    const read = source;
    begin();
    await Promise.race([isChanged, clock.sleep(ms(LOAD_MS + unawareMs))]);
    return read;
  }

  const options = { tags: [key, change.tag], ...left() };
  const loading =
    number % 2 === 0
      ? part.getOrLoad("value", load, options)
      : part.getOrLoadMany(["value"], async () => new Map([["value", await load()]]), options);
  const ended = loading.then(() => {}, failKnown);
  await Promise.race([hasBegun, ended]);
  source = AFTER;
  await changeSomewhere(apiCall, change);
  if (unawareMs > 0) await clock.sleep(ms(Math.min(unawareMs, left().deadlineMs)));
  // This call starts after the key was changed, so it must not share the result of the outdated load that is
  // still in progress.
  const again = part.getOrLoad("value", load, { ...options, whenUnavailable: "fail", ...left() });
  const next = again.catch(failKnown);
  await clock.sleep(ms(PAUSE_MS / 10));
  end();
  await ended;
  must((await next) !== BEFORE, `a caller got the value from before ${by}, which had ended before the call`);
  const found = await part.get<string>("value", left());
  const isRight = by === "set" ? found === AFTER : found !== BEFORE;
  must(isRight, `"${found}" was found after ${by}, which came after the source had changed`);
}

/** The prefix of the counted keys outside any namespace. These keys never change. */
const OUTSIDE = `${API_NAMESPACE} counted outside by `;

/**
 * Counts and lists keys that never change. Every listing must be complete. Every count must be exact, even
 * with unresponsive nodes, provided that all replicas held each key throughout.
 *
 * Keys outside namespaces are counted too. An isolated node rejects all namespace calls, but a buggy one
 * could count those keys alone, and miss the ones on other nodes.
 */
export async function count(apiCall: ApiCall): Promise<void> {
  const { cache, clock, id, mayBeFlushed, left } = apiCall;
  const namespace = `${API_NAMESPACE} counted by ${id}`;
  const outside = (mayBeFlushed === true ? [] : KEYS).map((key) => `${OUTSIDE}${id} ${key}`);
  const writes = await Promise.all([
    cache.namespace(namespace).setMany(entriesOf(KEYS, id), FOREVER_MS, left()),
    cache.setMany(entriesOf(outside, id), FOREVER_MS, left()),
  ]);
  if (writes.some((written) => [...written.values()].some(({ status }) => status === "failed"))) return;
  const before = await askHolders(apiCall, namespace);
  const counts: number[] = [];
  const countsOutside: number[] = [];
  const counted = (of?: string) => cache.countKeys({ namespace: of, deadlineMs: COUNT_MS });
  for (let look = 0; look < LOOKS && left().deadlineMs > LAST_MS; look++) {
    if (look > 0) await clock.sleep(ms(PAUSE_MS));
    try {
      if (!apiCall.isUndisturbed && isCutOff(cache) && apiCall.maySuspect?.() !== false)
        countsOutside.push(await counted());
      else if (look % 6 === 0) requireAll(await listedIn(apiCall, namespace), KEYS, true);
      else if (look % 6 === 3) requireAll(await listedIn(apiCall), outside);
      else if (look % 2 === 0) counts.push(await counted(namespace));
      else countsOutside.push(await counted());
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
    }
  }
  const after = await askHolders(apiCall, namespace);
  if (!areSame(cache, after)) return;
  const { replicationFactor } = cache.getStateSnapshot();
  const areHeld = (keys: readonly string[], heldBy: (holder: Holder) => readonly string[]) =>
    keys.filter((key) =>
      [before, after].every(
        (holders) => holders.filter((holder) => heldBy(holder).includes(key)).length >= replicationFactor,
      ),
    ).length;
  const wrong = counts.find((counted) => counted !== KEYS.length);
  const isExact = wrong === undefined || areHeld(KEYS, ({ keys }) => keys) < KEYS.length;
  must(isExact, `of ${KEYS.length} keys that all owners hold, ${wrong} were counted`);
  const all = new Set(before.flatMap((holder) => holder.outside.filter((key) => key.startsWith(OUTSIDE))));
  const held = areHeld([...all], (holder) => holder.outside);
  const least = Math.min(...countsOutside);
  must(least >= held, `of ${held} keys or more that all owners hold, ${least} were counted`);
}

/** Whether the node suspects most of its peers to be down. */
function isCutOff(cache: Cache): boolean {
  const nodes = [...cache.getStateSnapshot().nodes.values()];
  return 2 * nodes.filter(({ isSuspected }) => isSuspected).length > nodes.length;
}

/** @param areAll whether the listing must contain no other keys */
function requireAll(listed: readonly string[], keys: readonly string[], areAll = false): void {
  const missing = keys.find((key) => !listed.includes(key));
  must(
    missing === undefined,
    `of the keys ${JSON.stringify(keys)}, which were stored, ${JSON.stringify(listed)} were listed`,
  );
  must(new Set(listed).size === listed.length, `a key was listed twice: ${JSON.stringify(listed)}`);
  const isRight = !areAll || listed.length === keys.length;
  must(isRight, `of ${keys.length} keys, ${JSON.stringify(listed)} were listed`);
}

/** @param namespace omit it to list the keys outside any namespace */
async function listedIn(
  { cache, left, internalCheck }: ApiCall,
  namespace?: string,
): Promise<readonly string[]> {
  const listed: string[] = [];
  let from: number | null = 0;
  while (from !== null) {
    const deadlineMs = Math.min(LIST_MS, left().deadlineMs);
    const page: ListOptions = { namespace, from, count: namespace === undefined ? 20 : 4, deadlineMs };
    const before = nodesOf(cache.members());
    const { keys, next }: KeyPage = await cache.listKeys(page);
    // Each node adds at most `count` keys to a page. During a membership change, the previous members add
    // keys too.
    const most = (page.count ?? 0) * new Set([...before, ...nodesOf(cache.members())]).size;
    internalCheck(keys.length <= most, `a page of ${page.count} keys has ${keys.length}`);
    listed.push(...keys);
    from = next;
  }
  return listed.toSorted();
}

/** Checks that a batch call reports per-key failures in its results instead of throwing. */
async function asWhole<Result>(call: Promise<Result>): Promise<Result> {
  const { value, error } = await endOf(call);
  const isOfKeys = error instanceof UnavailableError || error instanceof IndeterminateError;
  must(!isOfKeys, `a call for several keys gave no results, and threw ${String(error)}`);
  if (error !== null) throw error;
  return value as Result;
}

/** Writes, reads and loads several keys with one batch call each, and checks the result of every key. */
export async function batch({ cache, id, number, left, internalCheck }: ApiCall): Promise<void> {
  const part = cache.namespace(`${API_NAMESPACE} batched by ${id}`);
  const options = () => ({ concurrency: 1 + (number % 4), ...left() });
  const { deadlineMs } = left();
  // Some batches get a deadline that is too short while a node is unresponsive. Their per-key results must
  // still be accurate.
  const writingMs = number % 2 === 0 ? deadlineMs : Math.min(deadlineMs, SHORT_MS);
  // If a key appears twice in a batch, its last value wins.
  const entries = ["replaced", id].flatMap((name) => KEYS.map((key) => [key, `${name} ${key}`] as const));
  const written = await asWhole(part.setMany(entries, FOREVER_MS, { ...options(), deadlineMs: writingMs }));
  const { writes } = part.getStats();
  const readingMs = number % 4 < 2 ? left().deadlineMs : Math.min(left().deadlineMs, SHORT_MS);
  const found = await asWhole(
    part.getMany<string>([...KEYS, ...KEYS], { ...options(), deadlineMs: readingMs }),
  );
  requireOrder(written);
  requireOrder(found);
  for (const key of KEYS) {
    const write = written.get(key);
    const read = found.get(key);
    must(write !== undefined && read !== undefined, `a call for several keys gave no result for "${key}"`);
    if (read?.status === "hit") {
      const { value } = read;
      const isWritten = write?.status === "stored" || write?.error.code === "indeterminate";
      must(
        value === `${id} ${key}` && isWritten,
        `"${key}" was ${write?.status}, and then it was "${value}"`,
      );
    } else {
      const isMissed = write?.status === "stored" && read !== undefined && !isUnanswered(read);
      must(!isMissed, `"${key}" was stored, and then it was a ${read?.status}`);
    }
  }
  const stored = [...written.values()].filter(({ status }) => status === "stored").length;
  internalCheck(writes === stored, `a namespace counted ${writes} writes, of which ${stored} were stored`);
  await loadMissing(part, id, options());
  const deletions = KEYS.map((key) => part.delete(key, left()).then(() => key, failKnown));
  const deleted = (await Promise.all(deletions)).filter((key) => key !== undefined);
  for (const [key, read] of await part.getMany(deleted, options())) {
    must(
      read.status === "miss" || isUnanswered(read),
      `"${key}" was deleted, and then it was a ${read.status}`,
    );
  }
}

/** Checks that there is one result per key, in the requested order. */
function requireOrder(results: ReadonlyMap<string, unknown>, keys: readonly string[] = KEYS): void {
  const order = [...results.keys()].join();
  must(order === keys.join(), `a call for the keys ${keys.join()} had results for ${order}`);
}

/** Checks that a batch load calls the loader at most once and returns the right value for each key. */
async function loadMissing(
  part: Namespace,
  id: string,
  options: { readonly deadlineMs: number; readonly concurrency: number },
): Promise<void> {
  let calls = 0;
  const load = async (keys: readonly string[]) => {
    calls++;
    return new Map(keys.map((key) => [key, `${id} ${key}`]));
  };
  const keys = ["another", ...KEYS];
  const loaded = await part.getOrLoadMany<string>([...keys, ...KEYS], load, options);
  requireOrder(loaded, keys);
  must(calls <= 1, `a loader of several keys was called ${calls} times in one call`);
  for (const [key, result] of loaded) {
    if (result.status === "failed") continue;
    const value = loadedValue(result);
    must(value === `${id} ${key}`, `"${value}" was loaded for "${key}"`);
  }
}

/** All `crowd` operations share these keys, so some are rewritten before their expired records are purged. */
const CROWD_KEYS = Array.from({ length: 60 }, (_, number) => `one of many ${number}`);
const CROWD_TTL_MS = 60;
const CROWD_CONCURRENCY = 20;

/**
 * Writes many keys that expire at the same time. The `no-leftovers` invariant checks that the nodes clean
 * them all up.
 */
export async function crowd({ cache, id, left }: ApiCall): Promise<void> {
  const entries = entriesOf(CROWD_KEYS, id);
  const part = cache.namespace(`${API_NAMESPACE} of crowds`);
  // Pass an iterator, which `setMany` can consume only once.
  const written = await part.setMany(entries.values(), CROWD_TTL_MS, {
    concurrency: CROWD_CONCURRENCY,
    ...left(),
  });
  must(written.size === CROWD_KEYS.length, `${written.size} of ${CROWD_KEYS.length} keys had a result`);
}
