/** Compares each kind of real server, with unusual settings, to its copy in the simulator. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, onTestFinished, test, vi } from "vitest";
import type { Data } from "../../sim/engine/contract/history.ts";
import { loadServices } from "../../sim/services/machine-file/bind-services.ts";
import { copyStore } from "../../sim/services/record/stores/copy-store.ts";
import type { Peer } from "../../sim/services/databases/live/peer.ts";
import { defined } from "../support/defined.ts";
import { outputOf } from "../services/support/long-call.ts";
import { PASSWORD as password, startStore } from "../services/support/real-stores.ts";
import type { DatabaseKind } from "../../sim/services/backends/needs.ts";

type Job = readonly [driver: string, options: unknown, statements: readonly unknown[]];

const PROGRAMS = "./test/clients/programs/stores";
const { drivers } = (await import(join(process.cwd(), PROGRAMS, "drivers.mjs"))) as {
  drivers: Record<string, (options: unknown, statements: readonly unknown[]) => Promise<unknown[]>>;
};
const host = "127.0.0.1";
const folder = mkdtempSync(`${PROGRAMS}/copies-`);
let fileCount = 0;

const real = (...[driver, options, statements]: Job) => defined(drivers[driver])(options, statements);

async function prepare(...job: Job): Promise<void> {
  expect(JSON.stringify(await real(...job))).not.toContain('"error"');
}

async function start(...args: Parameters<typeof startStore>): Promise<number> {
  const store = await startStore(...args);
  onTestFinished(() => store.stop());
  return store.port;
}

/** @returns the text of the copy */
async function copy(protocol: DatabaseKind, port: number, login: Partial<Peer>): Promise<string> {
  const options = { without: [], bytesMax: 1e6, code: ["test/clients/record-settings.nightly.test.ts"] };
  await copyStore({ protocol, host, port, isTls: false, ...login }, join(folder, protocol), options);
  return readFileSync(join(folder, protocol), "latin1");
}

function machineFile(kind: DatabaseKind, options: object = {}): string {
  const file = `${folder}/${++fileCount}.sim.mjs`;
  writeFileSync(
    file,
    `import * as sim from "cache-sim/node";
    import { drivers } from "../drivers.mjs";
    const run = ({ input: [driver, ...args] }) => drivers[driver](...args);
    const db = sim.${kind}(${JSON.stringify({ data: `./${kind}`, ...options })});
    export const system = sim.defineSystem({ machines: { db }, operations: { f: { run } } });`,
  );
  return file;
}

const simulated = (file: string, ...job: Job): Promise<unknown> =>
  outputOf(file, { f: "f", input: job as unknown as Data, seconds: 10 });
const notesOf = async (file: string): Promise<string[]> =>
  defined((await loadServices(file)).notes).map((note) => note.replace(/^.*?db: \S+ /, ""));

describe("server settings copied from a recorded database", () => {
  afterAll(() => rmSync(folder, { recursive: true }));

  test("simulated PostgreSQL behaves like the recorded server, and remaining differences are listed", async () => {
    const port = await start("postgres", {
      locale: "--locale=C.UTF-8",
      flags: [
        "--max_connections=23",
        "--statement_timeout=2s",
        "--lock_timeout=700",
        "--synchronous_commit=off",
        "--timezone=Asia/Tokyo",
        "--transform_null_equals=on",
        "--app.region=north",
        "--escape_string_warning=off",
        "--archive_command=/bin/never-copied",
      ],
    });
    const login = { user: "app", password, database: "postgres" };
    await prepare("pg", { host, port, ...login, user: "postgres" }, [
      `create role app login password '${password}'`,
      "create table towns as select 'Évora' as name",
      "alter table towns add id serial",
      "grant usage on towns_id_seq to app",
      "grant select, insert on towns to app",
      "grant create on database postgres to app",
      "alter database postgres set app.jwt_secret = 'never-copied'",
    ]);
    expect(await copy("postgres", port, login)).not.toContain("never-copied");
    const shared = [
      "select current_setting('app.region'), null = null",
      "select pg_sleep(3)",
      "show lock_timeout",
    ];
    const statements = [
      ...shared,
      "select lower(name) from towns where name ilike 'évora'",
      "delete from towns",
      "insert into towns values ('Faro') returning id",
      "create schema mine",
      "select '2020-01-01Z'::timestamptz::text, current_user",
      "show max_connections",
      "show synchronous_commit",
    ];
    const expected = await real("pg", { host, port, ...login }, statements);
    expect(expected.slice(0, 5)).toEqual([
      ["north", true],
      { error: "57014" },
      ["700ms"],
      ["évora"],
      { error: "42501" },
    ]);
    const address = { host: "db", ...login };
    const file = machineFile("postgres", { server: "installed" });
    expect.soft(await simulated(file, "pg", address, statements)).toEqual(expected);
    expect
      .soft(await notesOf(file))
      .toEqual([
        expect.stringMatching(/^app.jwt_secret: not copied/),
        "deadlock_timeout: 1000ms on the recorded server, 1ms in the simulator",
        "escape_string_warning: off on the recorded server, on in the simulator",
      ]);

    const edited = machineFile("postgres", {
      server: "installed",
      connectionsMax: 3,
      config: { lock_timeout: 9 },
      schema: "create table added (n serial)",
    });
    expect
      .soft(
        await simulated(edited, "pg", address, [
          "show max_connections",
          "show lock_timeout",
          "insert into added default values returning n",
        ]),
      )
      .toEqual([["3"], ["9ms"], [1]]);

    const pglite = machineFile("postgres", { server: "pglite" });
    expect.soft(await simulated(pglite, "pg", address, shared)).toEqual(expected.slice(0, shared.length));
    expect(await notesOf(pglite)).toContain(
      "role attributes: NOSUPERUSER on the recorded server, SUPERUSER in the simulator",
    );
  });

  test("simulated MariaDB behaves like the recorded server, and remaining differences are listed", async () => {
    const port = await start("mysql", {
      flags: [
        "--transaction-isolation=READ-COMMITTED",
        "--default-time-zone=-03:30",
        "--auto-increment-increment=5",
        "--div-precision-increment=1",
        "--sql-mode=ONLY_FULL_GROUP_BY",
        "--innodb-rollback-on-timeout",
        "--innodb-flush-log-at-trx-commit=0",
        "--autocommit=0",
        "--collation-server=utf8mb4_bin",
        "--max-statement-time=50.5",
        "--max-error-count=7",
        "--init-connect=do'never-copied'",
      ],
    });
    const login = { user: "app", password, database: "shop" };
    await prepare("mysql2", { host, port, user: "app", password }, [
      "create database shop",
      "create table shop.items (id serial, n int)",
    ]);
    expect(await copy("mysql", port, login)).not.toContain("never-copied");
    const statements = [
      "insert into items (n) values (1), (2)",
      "select id, n / 3 from items",
      "select from_unixtime(86400), @@tx_isolation",
      "select id from items group by n",
      "select @@innodb_rollback_on_timeout, @@innodb_flush_log_at_trx_commit, @@autocommit, @@collation_server, @@max_statement_time",
    ];
    const expected = await real("mysql2", { host, port, ...login }, statements);
    expect(expected.slice(1, 3)).toEqual([
      [1, "0.3", 6, "0.7"],
      ["1970-01-01 20:30:00", "READ-COMMITTED"],
    ]);
    const file = machineFile("mysql", { database: "shop" });
    expect.soft(await simulated(file, "mysql2", { host: "db", ...login }, statements)).toEqual(expected);
    expect(await notesOf(file)).toEqual([
      expect.stringMatching(/^init_connect: not copied/),
      "max_error_count: 7 on the recorded server, 64 in the simulator",
    ]);
  });

  test("simulated MongoDB behaves like the recorded server, and remaining differences are listed", async () => {
    const parameters = ["notablescan=true", "transactionLifetimeLimitSeconds=7", "maxBSONDepth=190"];
    const port = await start("mongodb", { flags: parameters.map((each) => `--setParameter=${each}`) });
    const address = `${host}:${port}`;
    const direct = `mongodb://${address}/admin?directConnection=true`;
    const urlOf = (at: string): string =>
      `mongodb://app:${encodeURIComponent(password)}@${at}/shop?replicaSet=dev&authSource=admin`;
    await prepare("mongodb", direct, [
      { replSetInitiate: { _id: "dev", members: [{ _id: 0, host: address }] } },
    ]);
    await vi.waitFor(
      async () => expect(await real("mongodb", direct, [{ hello: 1 }])).toEqual([true]),
      60_000,
    );
    await prepare("mongodb", direct, [{ createUser: "app", pwd: password, roles: ["root"] }]);
    await prepare("mongodb", urlOf(address), [
      { create: "codes", collation: { locale: "en", strength: 2 } },
      {
        createIndexes: "codes",
        indexes: [{ name: "code", key: { code: 1 }, unique: true, collation: { locale: "simple" } }],
      },
      { insert: "codes", documents: [{ code: "a" }] },
    ]);
    await copy("mongodb", port, { user: "app", password, database: "shop" });
    const statements = [
      { insert: "codes", documents: [{ code: "A" }] },
      { find: "codes", filter: { unindexed: 1 } },
      { listIndexes: "codes" },
    ];
    const expected = await real("mongodb", urlOf(address), statements);
    expect(expected.slice(0, 2)).toEqual([{ $numberInt: "1" }, { error: 291 }]);
    const file = machineFile("mongodb", { replicaSet: "dev" });
    expect.soft(await simulated(file, "mongodb", urlOf("db"), statements)).toEqual(expected);
    expect(await notesOf(file)).toEqual(["maxBSONDepth: 190 on the recorded server, 200 in the simulator"]);
  });

  test("simulated Redis takes the recorded settings, and rejects newer data that it cannot load", async () => {
    const settings = {
      appendonly: "yes",
      appendfsync: "always",
      databases: "40",
      "maxmemory-policy": "allkeys-lfu",
      timeout: "90",
    };
    const flags = Object.entries({ ...settings, masterauth: "never-copied", activerehashing: "no" }).flatMap(
      ([name, value]) => [`--${name}`, value],
    );
    const port = await start("redis", { flags });
    await prepare("ioredis", { host, port, password }, ["SELECT 39", "SET key kept"]);
    const text = await copy("redis", port, { password });
    expect(text).not.toContain("never-copied");
    const statements = [
      "SELECT 39",
      "GET key",
      ...["save", ...Object.keys(settings)].map((name) => `CONFIG GET ${name}`),
    ];
    const address = { host: "db", password };
    const file = machineFile("redis");
    expect
      .soft(await simulated(file, "ioredis", address, statements))
      .toEqual(await real("ioredis", { host, port, password }, statements));
    expect
      .soft(await notesOf(file))
      .toEqual(["activerehashing: no on the recorded server, yes in the simulator"]);

    const edited = machineFile("redis", { persistence: "none" });
    expect
      .soft(await simulated(edited, "ioredis", address, ["CONFIG GET appendonly"]))
      .toEqual([["appendonly", "no"]]);

    const newer = `${text.replace(/"version":"[\d.]+"/, '"version":"99.2.1"')}*1\r\n$6\r\nFUTURE\r\n`;
    writeFileSync(join(folder, "newer"), newer, "latin1");
    await expect(notesOf(machineFile("redis", { data: "./newer" }))).rejects.toThrow(
      /FUTURE.* recorded on \w+ 99.2.1, but the simulator runs \w+ \d.*conda install .*-server=99.2$/,
    );
  });
});
