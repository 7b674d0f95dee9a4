/**
 * Copies Redis as plain commands, since an older server cannot restore a newer one's dumps. Strings hold raw
 * bytes, as Latin-1.
 */
import type { Input, Reading } from "../../../engine/wire/input.ts";
import { latin1Command, readResp, type RespValue } from "../../../engine/wire/resp.ts";
import { batchesOf } from "../../stores/keyed-rows.ts";
import type { LiveConnection } from "../live/connection.ts";
import type { Peer } from "../live/peer.ts";
import type { OpenRows, Rows } from "../live/read-rows.ts";
import type { IsLeftOut, Source } from "../live/source.ts";
import { redisProfile } from "./settings.ts";

type Command = readonly string[];
/** Sends the commands as one pipeline. Error replies are returned, not thrown. */
type Run = (commands: readonly Command[]) => Promise<(RespValue | Error)[]>;

/**
 * For each Redis type: the command that reads a key, with the arguments that follow the key, and the command
 * that writes it.
 */
const TYPES: Readonly<Record<string, { readonly read: Command; readonly write: string }>> = {
  string: { read: ["GET"], write: "SET" },
  list: { read: ["LRANGE", "0", "-1"], write: "RPUSH" },
  set: { read: ["SMEMBERS"], write: "SADD" },
  hash: { read: ["HGETALL"], write: "HSET" },
  zset: { read: ["ZRANGE", "0", "-1", "WITHSCORES"], write: "ZADD" },
  stream: { read: ["XINFO", "FULL", "COUNT", "0"], write: "XADD" },
};
const [KEYS_AT_ONCE, ITEMS_AT_ONCE] = [200, 1000];
/** How many keys are sampled to estimate the size of each database. */
const SAMPLE_COUNT = 2000;

const asBytes = (text: string): string => Buffer.from(text).toString("latin1");
const asText = (bytes: string): string => Buffer.from(bytes, "latin1").toString();

function* readReplies(input: Input, count: number): Reading<(RespValue | Error)[]> {
  const replies = [];
  while (replies.length < count) {
    const isError = (yield* input.peek())[0] === "-".charCodeAt(0);
    const reply = yield* readResp(input, { textOf: (bytes) => bytes.toString("latin1") });
    // Cut the arguments out of error messages, since they may include a password.
    replies.push(isError ? new Error(String(reply).split(", with args")[0]) : reply);
  }
  return replies;
}

function checked<T>(reply: RespValue | Error | undefined): T {
  if (reply instanceof Error) throw reply;
  return reply as T;
}

async function connectRedis(connection: LiveConnection): Promise<{ run: Run; refusal: unknown }> {
  const { isTls, user, password } = connection.peer;
  const run: Run = (commands) =>
    connection.ask(Buffer.from(commands.map(latin1Command).join(""), "latin1"), (input) =>
      readReplies(input, commands.length),
    );
  if (isTls) await connection.secure();
  // Ignore an AUTH error, as clients do, since a server without a password rejects AUTH. A wrong password
  // fails the next command.
  const login =
    password === undefined ? [] : [["AUTH", ...(user === undefined ? [] : [user]), password].map(asBytes)];
  const [refusal] = await run(login);
  return { run, refusal };
}

export async function openSource(connection: LiveConnection, recorded: Peer): Promise<Source> {
  const { run, refusal } = await connectRedis(connection);
  const info = checked<string>((await run([["INFO"]]))[0]);
  if (info.includes("cluster_enabled:1"))
    throw new Error("Redis Cluster is not supported: record with a single server");
  const databases = [...info.matchAll(/^db(\d+):keys=(\d+)/gm)].map(([, number = "", count]) => ({
    number,
    count: Number(count),
  }));
  return {
    async tables() {
      const sizes = new Map<string, number>();
      for (const { number, count } of databases) {
        const sample: string[] = [];
        for await (const keys of scan(run, number)) if (sample.push(...keys) >= SAMPLE_COUNT) break;
        (await run(sample.map((key) => ["MEMORY", "USAGE", key]))).forEach((bytes, index) => {
          const name = asText(sample[index] as string).replace(/(?<=:).+|\d.*/s, "*");
          sizes.set(
            name,
            (sizes.get(name) ?? 0) + Math.round(((Number(bytes) || 0) * count) / sample.length),
          );
        });
      }
      return [...sizes].map(([name, bytes]) => ({ name, bytes }));
    },
    async copy(target) {
      const write = (command: Command): void => target.write(Buffer.from(latin1Command(command), "latin1"));
      // Old servers reject FUNCTION, in which case there are no libraries to copy.
      const [libraries] = await run([["FUNCTION", "LIST", "WITHCODE"]]);
      target.begin({
        user: recorded.user,
        password: refusal instanceof Error ? undefined : recorded.password,
        server: await redisProfile(async (command) => (await run([command.map(asBytes)]))[0], recorded.user),
      });
      for (const library of Array.isArray(libraries) ? libraries : [])
        write(["FUNCTION", "LOAD", "REPLACE", fieldsOf(library)["library_code"] as string]);
      for (const { number } of databases) {
        write(["SELECT", number]);
        for await (const keys of scan(run, number, target.isLeftOut)) await copyKeys(run, keys, write);
      }
    },
  };
}

async function* scan(run: Run, database: string, isLeftOut?: IsLeftOut): AsyncGenerator<string[]> {
  checked((await run([["SELECT", database]]))[0]);
  let [cursor, keys]: [string, string[]] = ["0", []];
  do {
    [cursor, keys] = checked((await run([["SCAN", cursor, "COUNT", String(KEYS_AT_ONCE)]]))[0]);
    yield keys.filter((key) => isLeftOut?.(asText(key)) !== true);
  } while (cursor !== "0");
}

async function copyKeys(run: Run, all: readonly string[], write: (command: Command) => void): Promise<void> {
  const types = await run(all.map((key) => ["TYPE", key]));
  const keys = all.flatMap((key, index) => {
    const type = checked<string>(types[index]);
    if (type === "none") return [];
    const commands = TYPES[type];
    if (commands === undefined)
      throw new Error(
        `the key ${asText(key)} has the type ${type} of a module, which the simulator lacks: leave it out`,
      );
    return [{ key, type, ...commands }];
  });
  const replies = await run(
    keys.flatMap(({ key, type, read: [name = "", ...rest] }) => [
      [name, ...(type === "stream" ? ["STREAM"] : []), key, ...rest],
      ["PTTL", key],
    ]),
  );
  const nowMs = Date.now();
  const hashes: (readonly [string, string[]])[] = [];
  keys.forEach(({ key, type, write: name }, index) => {
    const ttlMs = checked<number>(replies[2 * index + 1]);
    // The key has expired since the scan.
    if (ttlMs === -2) return;
    const items = [checked<string[] | string | null>(replies[2 * index]) ?? []].flat();
    // Delete the key first, since a scan may return it twice.
    write(["DEL", key]);
    if (type === "stream") for (const command of streamCommands(key, fieldsOf(items))) write(command);
    else
      for (const part of batchesOf(type === "zset" ? items.toReversed() : items, ITEMS_AT_ONCE))
        write([name, key, ...part]);
    if (ttlMs >= 0) write(["PEXPIREAT", key, String(nowMs + ttlMs)]);
    if (type === "hash") hashes.push([key, items.filter((_, at) => at % 2 === 0)]);
  });
  // Copy the TTLs of hash fields, which exist since Redis 7.4. Older servers return errors, which are
  // ignored.
  const ttls = await run(
    hashes.map(([key, fields]) => ["HPTTL", key, "FIELDS", String(fields.length), ...fields]),
  );
  hashes.forEach(([key, fields], index) =>
    fields.forEach((field, at) => {
      const ttlMs = (ttls[index] as number[])[at] ?? -1;
      if (ttlMs >= 0) write(["HPEXPIREAT", key, String(nowMs + ttlMs), "FIELDS", "1", field]);
    }),
  );
}

function fieldsOf(pairs: RespValue): Record<string, unknown> {
  const all = pairs as RespValue[];
  return Object.fromEntries(all.flatMap((name, at) => (at % 2 === 0 ? [[name, all[at + 1]]] : [])));
}

/** Yields the commands that recreate a stream. @param stream the reply to `XINFO STREAM FULL` */
function* streamCommands(key: string, stream: Record<string, unknown>): Generator<Command> {
  const entries = stream["entries"] as [string, string[]][];
  const lastId = stream["last-generated-id"] as string;
  // Create an empty stream by creating and destroying a consumer group.
  if (entries.length === 0)
    yield* [
      ["XGROUP", "CREATE", key, "", "0", "MKSTREAM"],
      ["XGROUP", "DESTROY", key, ""],
    ];
  for (const [id, fields] of entries) yield ["XADD", key, id, ...fields];
  if (lastId !== "0-0") yield ["XSETID", key, lastId];
  for (const group of (stream["groups"] as RespValue[]).map(fieldsOf)) {
    const name = group["name"] as string;
    yield ["XGROUP", "CREATE", key, name, group["last-delivered-id"] as string];
    for (const consumer of (group["consumers"] as RespValue[]).map(fieldsOf))
      yield ["XGROUP", "CREATECONSUMER", key, name, consumer["name"] as string];
    for (const [id, consumer, atMs, count] of group["pending"] as RespValue[][])
      yield ["XCLAIM", key, name, consumer, 0, id, "TIME", atMs, "RETRYCOUNT", count, "FORCE", "JUSTID"].map(
        String,
      );
  }
}

export const openRows: OpenRows = async (connection, _marks, isLeftOut) => {
  const { run } = await connectRedis(connection);
  return async () => {
    const rows: Rows = new Map();
    for (const [, number = ""] of String(await run([["INFO", "keyspace"]])).matchAll(/^db(\d+):/gm)) {
      const byKey = new Map<string, string[][]>();
      function write([...command]: readonly string[]): void {
        const [name = "", key = ""] = command[0] === "XGROUP" ? command.slice(1) : command;
        // Round the expiry time to a second, since it is computed from a TTL and would differ on every read.
        if (name.endsWith("PEXPIREAT")) command[2] = String(1000 * Math.ceil(Number(command[2]) / 1000));
        if (name === "DEL") byKey.set(key, []);
        else byKey.get(key)?.push(command);
      }
      for await (const keys of scan(run, number, isLeftOut)) await copyKeys(run, keys, write);
      rows.set(
        number,
        [...byKey.values()].map((commands) => JSON.stringify(commands)),
      );
    }
    return rows;
  };
};
