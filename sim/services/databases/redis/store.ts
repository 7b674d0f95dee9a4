/**
 * Tracks data changes in Redis. With `CLIENT TRACKING`, the server reports which keys have changed, but not
 * in which database.
 */
import type { Data } from "../../../engine/contract/history.ts";
import type { ServerConnection } from "../../backends/installed/connection.ts";
import { type ServerAccess, UnavailableError } from "../../backends/store-access.ts";
import { readAll } from "../../../engine/wire/input.ts";
import { latin1Command, readResp, type RespValue } from "../../../engine/wire/resp.ts";
import { contentOf, patternOf, type Rows, Snapshot, type Store, undoSteps } from "../../stores/store.ts";

/** A Redis command and its arguments. Each string holds raw bytes, encoded as Latin-1. */
type Command = readonly string[];

const END = "cache-sim: end of replies";
/** For each Redis data type, the command that reads a key, and the arguments that follow the key. */
const READS: Readonly<Record<string, Command>> = {
  string: ["GET"],
  list: ["LRANGE", "0", "-1"],
  set: ["SMEMBERS"],
  hash: ["HGETALL"],
  zset: ["ZRANGE", "0", "-1", "WITHSCORES"],
  stream: ["XRANGE", "-", "+"],
};

const bytesOf = (text: RespValue | undefined): Buffer => Buffer.from(String(text), "latin1");
const placeOf = (database: string, key: string): string => `${database} ${key}`;
const partsOf = (place: string) =>
  [parseInt(place, 10).toString(), place.slice(place.indexOf(" ") + 1)] as const;

export function openRedis(access: ServerAccess): Store {
  const snapshot = new Snapshot();
  /** The numbers of the Redis databases that have ever held keys. */
  const databases = new Set<string>();
  const changedKeys = new Set<string>();
  /** Whether all keys must be reread, as after a flush or on a new connection. */
  let mustReadAll = true;

  function exchange(ask: ServerConnection["ask"], commands: readonly Command[]): RespValue[] {
    const request = bytesOf([...commands, ["ECHO", END]].map(latin1Command).join(""));
    const answer = ask(request, (bytes) => bytes.includes(END) || bytes[0] === "-".charCodeAt(0));
    const busy = /^-((?:LOADING|BUSY|READONLY|ERR max number) .*)/.exec(answer.toString("latin1", 0, 200));
    if (busy !== null) throw new UnavailableError(busy[1]);
    const options = { textOf: (bytes: Buffer) => bytes.toString("latin1"), throwsErrors: true };
    return readAll(answer, (input) => readResp(input, options)).filter((reply) => {
      const [kind, keys] = Array.isArray(reply) ? reply : [];
      if (kind !== "invalidate" || (keys !== null && !Array.isArray(keys))) return true;
      mustReadAll ||= keys === null;
      for (const key of keys ?? []) changedKeys.add(key as string);
      return false;
    });
  }

  function run(commands: readonly Command[]): RespValue[] {
    return access.use((ask, isNew) => {
      if (isNew) {
        mustReadAll = true;
        const { password } = access;
        const login =
          password === undefined ? [] : ["AUTH", "default", Buffer.from(password).toString("latin1")];
        exchange(ask, [["HELLO", "3", ...login], "CLIENT TRACKING ON BCAST".split(" ")]);
      }
      return exchange(ask, commands);
    });
  }

  /**
   * Runs the same number of commands for each key, after selecting that key's database. @returns the replies
   * for each key
   */
  function runAt(
    places: readonly string[],
    commandsOf: (key: string, index: number) => Command[],
  ): RespValue[][] {
    if (places.length === 0) return [];
    const all = places
      .map(partsOf)
      .map(([database, key], index) => [["SELECT", database], ...commandsOf(key, index)]);
    const replies = run(all.flat());
    return all.map(({ length }, index) => replies.slice(index * length + 1, (index + 1) * length));
  }

  function changedPlaces(): string[] {
    for (const [, number = ""] of String(run([["INFO", "keyspace"]])[0]).matchAll(/^db(\d+):/gm))
      databases.add(number);
    const all = [...databases];
    const lists = mustReadAll
      ? runAt(
          all.map((database) => placeOf(database, "*")),
          (pattern) => [["KEYS", pattern]],
        ).map(([keys]) => keys as string[])
      : all.map(() => [...changedKeys]);
    const places = all.flatMap((database, index) =>
      (lists[index] as string[]).map((key) => placeOf(database, key)),
    );
    return [...new Set([...(mustReadAll ? snapshot.places.keys() : []), ...places])].sort();
  }

  return {
    version: () => access.trafficCount(),
    take() {
      const places = changedPlaces();
      changedKeys.clear();
      mustReadAll = false;
      const heads = runAt(places, (key) => ["TYPE", "PTTL", "DUMP"].map((name) => [name, key]));
      const values = runAt(places, (key, index) => {
        const [name = "DUMP", ...rest] = READS[heads[index]?.[0] as string] ?? [];
        return [[name, key, ...rest]];
      });
      places.forEach((place, index) =>
        snapshot.update(place, rowsOf(place, heads[index], values[index]?.[0])),
      );
      return snapshot.take();
    },
    undo(changes) {
      const commands = [...undoSteps(changes)].flatMap(([place, { removed }]) => {
        const [[database, key], [stored]] = [partsOf(place), removed];
        const write = stored === undefined ? ["DEL", key] : ["RESTORE", key, ...partsOf(stored), "REPLACE"];
        return [["SELECT", database], write];
      });
      run(commands);
    },
    /**
     * In the recorded state, each table is a Redis database, and each row is the list of commands that create
     * one key.
     */
    load(tablesOf) {
      const commands = [...tablesOf("redis")].flatMap(([database, keys]) => [
        ["SELECT", database],
        ...keys.flatMap((each) => JSON.parse(each) as Command[]),
      ]);
      run([["FLUSHALL"], ...commands]);
    },
  };
}

/**
 * Converts a Redis key to a row. The stored form is the remaining TTL (0 if none) followed by the key's
 * `DUMP`.
 */
function rowsOf(place: string, [type, ttlMs, dump]: RespValue[] = [], value: RespValue = null): Rows | null {
  if (dump === null) return null;
  const [database, key] = partsOf(place);
  const name = bytesOf(key).toString();
  // If no part of the key looks like an id, as in `user:alice`, assume that the last part is one.
  const pattern = patternOf(name).replace(/^([^*]*:)[^:*]+$/, "$1*");
  const isTemporary = ttlMs !== -1;
  return {
    stored: [`${isTemporary ? Math.max(1, Number(ttlMs)) : 0} ${String(dump)}`],
    describe: () => ({
      table: database === "0" ? pattern : `${pattern} in database ${database}`,
      row: { key: name, value: valueOf(String(type), value) },
      keyFields: ["key"],
      ...(isTemporary && { isTemporary }),
    }),
  };
}

function valueOf(type: string, value: RespValue | undefined): Data {
  if (!Array.isArray(value)) return contentOf(bytesOf(value));
  if (type === "hash") {
    const names = value.flatMap((name, index) =>
      index % 2 === 0 ? [[bytesOf(name).toString(), index] as const] : [],
    );
    names.sort(([one], [other]) => (one < other ? -1 : 1));
    return Object.fromEntries(names.map(([name, index]) => [name, valueOf("string", value[index + 1])]));
  }
  if (type === "stream")
    return (value as RespValue[][]).map(([id, fields]) => ({
      id: String(id),
      fields: valueOf("hash", fields),
    }));
  return (type === "set" ? (value as string[]).toSorted() : value).map((item) => valueOf("list", item));
}
