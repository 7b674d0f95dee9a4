/** Commands on all keys of a database across the cluster, such as SCAN, KEYS and FLUSHDB. */
import type { KeyPage } from "../../operations/key-listing.ts";
import { eachOf } from "../../operations/many.ts";
import { createGlob } from "../glob.ts";
import { typeOf } from "../collection.ts";
import { namespaceOf } from "../databases.ts";
import type { ServerHost } from "../host.ts";
import { Failure, OK, type Reply } from "../protocol/reply.ts";
import { clientKeyOf, optionOf, type Text, wordOf } from "../text.ts";
import { failureOf, syntaxError } from "./failures.ts";
import { countOf } from "./numbers.ts";
import type { PlainCommands } from "./plain-command.ts";
import { changeEach, failureAmong } from "./several-changes.ts";
import { dropAllOf } from "../../node/drop-all.ts";
import { lacksCapacity } from "../../policies/capacity.ts";
import { SIZES } from "../../base/sizes.ts";
import { flusherOf } from "../../node/flush.ts";

const CONCURRENCY = 64;
/** The size of the key hash space. A key listing can start at any hash. */
const HASHES = 4_294_967_296;
/** Any 64-bit cursor is accepted, even one from another server, and is mapped to some starting position. */
const CURSORS = 18_446_744_073_709_551_616n;
const PAGE_KEYS_MAX = 10_000;
const STEP_KEYS = 2000;
const RANDOM_AMONG = 16;
/** The smallest page size for SCAN with MATCH. With smaller pages, most replies would be empty. */
const SEARCHED_KEYS_MIN = 1000;

/** Yields the database's keys page by page, in the cache's own key encoding. */
async function* pagesOf(
  { cache }: ServerHost,
  database: number,
  start = 0,
  count = STEP_KEYS,
): AsyncGenerator<readonly string[]> {
  let from: number | null = start;
  while (from !== null) {
    const page: KeyPage = await cache.listKeys({ namespace: namespaceOf(database), from, count });
    yield page.keys;
    from = page.next;
  }
}

async function scan(host: ServerHost, database: number, words: readonly Text[]): Promise<Reply> {
  const [, cursor = "", ...options] = words;
  const from = /^\d{1,20}$/.test(wordOf(cursor)) ? BigInt(wordOf(cursor)) : CURSORS;
  if (from >= CURSORS) throw new Failure("ERR invalid cursor");
  let count = 10;
  let matches: ((key: Text) => boolean) | null = null;
  let type: string | null = null;
  for (let at = 0; at < options.length; at += 2) {
    const [option, value] = [optionOf(options[at] as Text), options[at + 1]];
    if (value === undefined) throw syntaxError();
    if (option === "MATCH") matches = createGlob(value);
    else if (option === "TYPE") type = wordOf(value).toLowerCase();
    else if (option === "COUNT") {
      count = countOf(value);
      if (count < 1) throw syntaxError();
    } else throw syntaxError();
  }
  const { keys, next } = await host.cache.listKeys({
    namespace: namespaceOf(database),
    from: Number(from % BigInt(2 * HASHES)),
    count: Math.min(PAGE_KEYS_MAX, matches === null ? count : Math.max(count, SEARCHED_KEYS_MIN)),
  });
  let found = keys.filter((key) => matches?.(clientKeyOf(key)) ?? true);
  if (type !== null) {
    const keyed = host.keyedOf(database);
    const types = await eachOf(found, CONCURRENCY, async (key) => typeOf(await keyed.get(key)));
    found = found.filter((_key, at) => types[at] === type);
  }
  return [String(next ?? 0), found.map(clientKeyOf)];
}

async function keysLike(host: ServerHost, database: number, pattern: Text): Promise<Reply> {
  const matches = createGlob(pattern);
  const found: Text[] = [];
  for await (const keys of pagesOf(host, database)) {
    for (const key of keys.map(clientKeyOf)) if (matches(key)) found.push(key);
  }
  return found;
}

async function randomKey(host: ServerHost, database: number): Promise<Reply> {
  // Pick among several keys. Otherwise a key that follows a wide gap in the hash space would be chosen much
  // too often.
  const found = new Set<string>();
  for (const start of [Math.floor(host.random() * HASHES), 0]) {
    for await (const keys of pagesOf(host, database, start, RANDOM_AMONG - found.size)) {
      for (const key of keys) found.add(key);
      if (found.size > 0) break;
    }
    if (found.size >= RANDOM_AMONG) break;
  }
  const key = [...found][Math.floor(host.random() * found.size)];
  return key === undefined ? null : clientKeyOf(key);
}

/**
 * Empties a database. Database 0 is no namespace and cannot be cleared like one, so its keys are deleted one
 * by one if they are few and none is loaded, or if no bulk flush is available.
 */
async function flush(host: ServerHost, database: number): Promise<void> {
  const namespace = namespaceOf(database);
  const named = namespace === undefined ? null : host.cache.namespace(namespace);
  // Clearing a namespace frees its values only after some seconds, and a client expects to write right after
  // the flush. So a full node deletes the keys one by one instead, and a small one with a full disk does so
  // first.
  const { stats, records } = host.cache.getStateSnapshot();
  if (named !== null && stats.disk?.problem === "full" && records.size <= SIZES.recordsPerStep)
    await deleteEach(host, database, named).catch(() => {});
  try {
    if (named !== null && host.replica?.isFull() !== true) return await named.clear();
  } catch (error) {
    // A replica that has used up its reserve still deletes its keys.
    if (!lacksCapacity(error)) throw error;
  }
  const flusher = named === null ? flusherOf(host.cache) : null;
  if (
    flusher !== null &&
    (flusher.isWorthwhile() || (await flusher.isNecessary())) &&
    (await flusher.flush())
  )
    return;
  await deleteEach(host, database, named ?? host.cache);
}

async function deleteEach(
  host: ServerHost,
  database: number,
  keyed: Pick<ServerHost["cache"], "delete">,
): Promise<void> {
  let hasDeleted = false;
  try {
    for await (const keys of pagesOf(host, database)) {
      const remove = (key: string): Promise<Reply> => keyed.delete(key).then(() => OK);
      // Retry each deletion once, so that a single timeout does not abort a long flush.
      const insist = (key: string): Promise<Reply> => remove(key).catch(() => remove(key));
      await changeEach(keys, CONCURRENCY, hasDeleted ? insist : remove);
      hasDeleted ||= keys.length > 0;
    }
  } catch (error) {
    throw hasDeleted ? failureAmong([OK, failureOf(error)]) : error;
  }
}

async function dropAtOnce({ cache }: ServerHost, databases: readonly number[]): Promise<boolean> {
  return (await dropAllOf(cache)?.(databases.map(namespaceOf))) ?? false;
}

function requireFlushOption([, option, ...more]: readonly Text[]): void {
  if (more.length > 0 || (option !== undefined && !/^A?SYNC$/.test(optionOf(option)))) throw syntaxError();
}

export const WHOLE_DATABASE: PlainCommands = {
  SCAN: { arity: -2, run: (host, { database }, words) => scan(host, database, words) },
  KEYS: { arity: 2, run: (host, { database }, [, pattern = ""]) => keysLike(host, database, pattern) },
  DBSIZE: {
    arity: 1,
    run: ({ cache }, { database }) => cache.countKeys({ namespace: namespaceOf(database) }),
  },
  RANDOMKEY: { arity: 1, run: (host, { database }) => randomKey(host, database) },
  FLUSHDB: {
    arity: -1,
    isWrite: true,
    async run(host, client, words) {
      requireFlushOption(words);
      if (!(await dropAtOnce(host, [client.database]))) await flush(host, client.database);
      host.tracking.noteFlush(client);
      return OK;
    },
  },
  FLUSHALL: {
    arity: -1,
    isWrite: true,
    async run(host, client, words) {
      requireFlushOption(words);
      const databases = Array.from({ length: host.databases }, (_, database) => database);
      if (!(await dropAtOnce(host, databases)))
        await changeEach(databases, CONCURRENCY, (database) => flush(host, database).then(() => OK));
      host.tracking.noteFlush(client);
      return OK;
    },
  },
};
