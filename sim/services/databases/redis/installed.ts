/** Runs the host's installed Redis or Valkey in the simulator. */
import { relative } from "node:path";
import { inputOf, withoutWaiting } from "../../../engine/wire/input.ts";
import { readResp, respCommand } from "../../../engine/wire/resp.ts";
import { BackendError } from "../../backends/backend-error.ts";
import { copiesOnDemand, type Copy, idsOf } from "../../backends/copies.ts";
import { NEEDS } from "../../backends/needs.ts";
import type { InstalledServer, Replication } from "../../backends/installed/installed-server.ts";
import { type ServerConnection, withConnection } from "../../backends/installed/connection.ts";
import { hideComputer } from "./info.ts";
import type { RedisSettings } from "./machine.ts";
import { acceptedSettings } from "../../backends/installed/recorded-settings.ts";
import { applicable } from "../../backends/settings/profile.ts";
import { REDIS_RULES, redisProfile } from "./settings.ts";

const PORT = 6379;
const END_OF_COPY = "cache-sim: end of copy";
const SNAPSHOTS = "3600 1 300 100 60 10000";
const PERSISTENCE = {
  none: { save: "" },
  rdb: { save: SNAPSHOTS },
  everysec: { save: "", appendonly: "yes", appendfsync: "everysec" },
  always: { save: "", appendonly: "yes", appendfsync: "always" },
};
/**
 * Default Redis options. A run lasts only seconds, so the primary syncs a replica at once instead of waiting
 * for more replicas.
 */
const CONFIG = { "repl-diskless-sync-delay": 0, "jemalloc-bg-thread": "no", "set-proc-title": "no" };
/**
 * Turns off a check for a kernel bug that Redis does on arm64. It reads /proc, which the simulator makes look
 * empty, so Redis would exit.
 */
const ARM64_CONFIG = { "ignore-warnings": "ARM64-COW-BUG" };
/**
 * Options that users may not set, because the simulator sets them or cannot support them (I/O threads
 * busy-wait).
 */
const RESERVED =
  /^(port|tls-port|unixsocket|dir|daemonize|logfile|loglevel|io-threads|cluster-enabled|replicaof|slaveof)$/i;

/** @param file the machine file, which paths are relative to */
export function redisServer(file: string, settings: RedisSettings): InstalledServer {
  const { persistence, config = {}, replica = false, failoverMs = 1000 } = settings;
  const copies = copiesOnDemand(file, "redis", settings.data);
  const isNamed = ({ user = "default" }: Copy): boolean => user !== "default";
  const passwordOf = (): string | undefined =>
    settings.password ??
    config["requirepass"]?.toString() ??
    copies().find((copy) => !isNamed(copy))?.password;
  const overridden = [
    ...Object.keys(config),
    ...(persistence === undefined ? [] : Object.keys(PERSISTENCE.always)),
  ];
  function query(connection: ServerConnection, words: readonly unknown[]): unknown {
    const password = passwordOf();
    if (password !== undefined) queryRedis(connection, ["AUTH", password]);
    return queryRedis(connection, words);
  }
  return {
    kind: "redis",
    get login() {
      return { password: passwordOf() };
    },
    software: NEEDS.redis.server,
    port: PORT,
    readyLine: /ready to accept connections/i,
    stopSignal: "SIGTERM",
    // Idle wake-ups must not be delayed if there is a replica, because replication heartbeats must be on
    // time.
    allowsSlowTicks: !replica,
    env: {
      // Hide /proc, where Redis reads its resident memory and, on x86-64, whether it can use the CPU's
      // counter as a clock.
      CACHE_SIM_EMPTY_PROC: "1",
      // Keeps Redis from using the CPU's counter as a clock on arm64. See `native/counter.c`.
      CACHE_SIM_NO_FREQUENCY: "1",
    },
    args({ data, socket }, { isPreparing, primary }) {
      const reserved = Object.keys(config).find((name) => RESERVED.test(name));
      if (reserved !== undefined)
        throw new BackendError(`config: ${reserved} cannot be set in a simulation: leave it out`);
      const password = passwordOf();
      const recorded = Object.entries(applicable(copies()[0]?.server, REDIS_RULES.atStart));
      const all = {
        ...CONFIG,
        ...(process.arch === "arm64" && ARM64_CONFIG),
        ...PERSISTENCE[persistence ?? "rdb"],
        ...copies()[0]?.config,
        ...Object.fromEntries(recorded.filter(([name]) => !overridden.includes(name))),
        ...acceptedSettings(data),
        ...config,
        port: 0,
        ...(isPreparing === true && { save: SNAPSHOTS }),
        ...(primary !== undefined && { replicaof: `${primary} ${PORT}` }),
      };
      return [
        // The socket path is relative because `CLIENT LIST` shows it, and the temporary folder's name is
        // random.
        "--unixsocket",
        relative(data, socket),
        ...Object.entries(all).flatMap(([name, value]) => [`--${name}`, ...String(value).split(" ")]),
        ...(password === undefined ? [] : ["--requirepass", password, "--masterauth", password]),
        ...copies()
          .filter(isNamed)
          .flatMap((copy) => ["--user", copy.user as string, "on", `>${copy.password}`, "~*", "&*", "+@all"]),
      ];
    },
    readSchema: () => idsOf(copies()),
    prepare(connect) {
      // Every saved copy of Redis holds the whole server's data, so load only the first. The others only add
      // their logins.
      const [copy] = copies();
      return Promise.resolve(copy === undefined ? [] : loadCopy(connect(), copy, passwordOf()));
    },
    settingsTargets(connect) {
      const [copy] = copies();
      if (copy?.server === undefined) return [];
      const run = (words: readonly string[]): Promise<unknown> =>
        Promise.resolve()
          .then(() => withConnection(connect(), (connection) => query(connection, words)))
          .catch((error: unknown) => error);
      async function set(name: string, value: string): Promise<void> {
        // Without save points, Redis would not write the loaded copy when it shuts down.
        if (name === "save" && value === "" && (await run(["SAVE"])) instanceof Error) return;
        await run(["CONFIG", "SET", name, value]);
      }
      const read = () => redisProfile(run, copy.user);
      return [{ name: copy.name, recorded: copy.server, rules: REDIS_RULES, overridden, read, set }];
    },
    query,
    translate: hideComputer,
    isAppendOnly: (path) => path.endsWith(".aof") && !path.endsWith(".base.aof"),
    replication: replica ? replicationOf(failoverMs, passwordOf) : undefined,
  };
}

const loginOf = (password: string | undefined): string =>
  password === undefined ? "" : respCommand(["AUTH", password]);

function loadCopy(
  connection: ServerConnection,
  { name, body }: Copy,
  password: string | undefined,
): string[] {
  const request = Buffer.concat([
    Buffer.from(loginOf(password)),
    body,
    Buffer.from(respCommand(["ECHO", END_OF_COPY])),
  ]);
  const answer = connection.ask(request, (bytes) => bytes.subarray(-100).includes(END_OF_COPY));
  connection.close();
  const errors = answer.toString().match(/(?<=^-).*?(?=, with args|$)/gm) ?? [];
  const problem = answer.includes(END_OF_COPY)
    ? errors.find((error) => !error.includes("'HPEXPIREAT'"))
    : "Redis has closed the connection";
  if (problem !== undefined)
    throw new BackendError(`data: ${name}: ${problem}. Install the version of Redis that was recorded`);
  return errors.length === 0 ? [] : [`${name}: fields of hashes do not expire, since that needs Redis 7.4`];
}

function queryRedis(connection: ServerConnection, words: readonly unknown[]): unknown {
  const replyIn = (bytes: Buffer) => withoutWaiting(readResp(inputOf(bytes), { throwsErrors: true }));
  return replyIn(connection.ask(respCommand(words.map(String)), (bytes) => replyIn(bytes) !== undefined));
}

function replicationOf(failoverMs: number, passwordOf: () => string | undefined): Replication {
  const ask = (connection: ServerConnection, ...commands: string[]): string =>
    connection.ask(`${loginOf(passwordOf())}${commands.join("\r\n")}\r\n`).toString();
  return {
    failoverMs,
    promote: (connection) =>
      !ask(connection, "INFO replication").includes("master_link_down_since_seconds:-1") &&
      ask(connection, "REPLICAOF NO ONE").endsWith("+OK\r\n"),
    // Disconnect the clients, as Redis Sentinel does, so that they look up the primary again.
    demote: (connection, primary) =>
      void ask(
        connection,
        `REPLICAOF ${primary} ${PORT}`,
        "CLIENT KILL TYPE normal",
        "CLIENT KILL TYPE pubsub",
      ),
  };
}
