import { join } from "node:path";
import { expect, test } from "vitest";
import { headLine, readCopies } from "../../../sim/services/backends/copies.ts";
import { createAddressing } from "../../../sim/services/nodejs/net/addressing.ts";
import { watchOf } from "../../../sim/services/record/stores/logins.ts";
import { type Peer, peerOfUrl, storeKey } from "../../../sim/services/databases/live/peer.ts";
import { storeMachineOf } from "../../../sim/services/record/stores/store-machine.ts";
import { inputOf } from "../../../sim/engine/wire/input.ts";
import { defined } from "../../support/defined.ts";
import { folderOf } from "../../support/folder-of.ts";
import type { LoginWatch } from "../../../sim/services/databases/live/login-watch.ts";

const peer = (url: string): Peer => defined(peerOfUrl(url));

test.each([
  [
    "postgresql://a:p%40ss@db/shop?schema=x",
    { host: "db", port: 5432, database: "shop", user: "a", password: "p@ss", isTls: false },
  ],
  ["postgres://a@localhost:5433?host=/run/pg", { path: "/run/pg/.s.PGSQL.5433", database: "a" }],
  ["postgres://a@[::1]/x?sslmode=require", { host: "::1", isTls: true, certificate: "any" }],
  ["mysql://root@localhost/shop?socket=/run/m.sock", { protocol: "mysql", path: "/run/m.sock" }],
  [
    "mongodb://a:b@one:1,two:2/shop?replicaSet=dev",
    { host: "one", port: 1, authSource: "shop", replicaSet: "dev" },
  ],
  ["rediss://:b@queue/2", { protocol: "redis", isTls: true, password: "b" }],
])("the database connection string %s is parsed into its connection settings", (url, expected) =>
  expect(peerOfUrl(url)).toMatchObject(expected),
);

test.each(["file:./dev.db", "prisma://accelerate", "postgres://a:%@db", ""])(
  "the string %j is not recognized as a database connection string",
  (url) => expect(peerOfUrl(url)).toBeUndefined(),
);

test.each([
  ["postgres://a@localhost/shop", "postgres://b@127.0.0.1/shop", true],
  ["postgres://a@localhost/shop", "postgres://a@localhost/jobs", false],
  ["redis://localhost/1", "redis://localhost/2", true],
  ["redis://localhost", "redis://localhost:6380", false],
  ["mongodb://a:x@localhost/shop", "mongodb://b:x@localhost/shop", false],
])("%s and %s share one database copy: %s", (one, other, isSame) =>
  expect(storeKey(peer(one)) === storeKey(peer(other))).toBe(isSame),
);

test.each([
  ["GET / HTTP/1.1\r\n", true, "http"],
  ["PRI * HTTP/2.0\r\n", true, "http"],
  ["220 mail ready\r\n", false, "smtp"],
  ["AMQP\0\0\x09\x01", true, "unknown"],
  ["INFO {}\r\n", false, "unknown"],
  ["*1\r\n$4\r\nINFO\r\n", true, "redis"],
])(
  "the protocol is detected from the first bytes %j (sent by the client: %s)",
  (text, isFromClient, protocol) => {
    const [bytes, found] = [Buffer.from(text), [] as unknown[]];
    const watch = {
      client: inputOf(bytes),
      server: inputOf(bytes),
      found: (login) => void found.push(login),
    } as LoginWatch;
    watchOf(bytes, isFromClient)(watch).next();
    expect(found).toEqual([{ protocol }]);
  },
);

test.each([
  [
    ["postgres://a:secret@db/postgres", "postgres://a:secret@db/shop"],
    "postgres",
    { server: "installed", fallback: true, data: ["1", "0"] },
  ],
  [["redis://:secret@db"], "redis", { fallback: true, data: "0" }],
  [["mysql://db/shop"], "mysql", { database: "shop", data: "0" }],
  [["mongodb://db/shop?replicaSet=dev"], "mongodb", { replicaSet: "dev", data: "0" }],
])("the recorded connections %j become one %s() machine", (urls, call, options) => {
  const machine = storeMachineOf(urls.map((url, index) => ({ peer: peer(url), file: String(index) })));
  expect([machine.call, machine.options, machine.notes]).toEqual([call, options, []]);
});

test.each(["missing", "dump.sql", "other"])(
  "the unusable database copy %s is rejected with a hint to run cache-sim record",
  (name) => {
    const file = join(
      folderOf({ "dump.sql": "select 1;\n", other: headLine({ kind: "mysql" }) }),
      "a.sim.ts",
    );
    expect(() => readCopies(file, "postgres", name)).toThrow(/^data: .*run `cache-sim record`/);
  },
);

test("the forward option maps a Unix socket path to a machine and port", () => {
  const addressing = createAddressing({ "/run/pg/.s.PGSQL.5432": "db:5432" });
  expect(addressing.connectingToPath("/run/pg/.s.PGSQL.5432")).toEqual({ host: "db", port: 5432 });
  expect(addressing.connectingToPath("/run/other")).toBeUndefined();
});
