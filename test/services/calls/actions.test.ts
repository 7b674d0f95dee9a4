/** How the decoders classify database calls. The expected values follow the manuals of the four databases. */
import { serialize as bson } from "bson";
import { serialize } from "pg-protocol";
import { describe, expect, test } from "vitest";
import type { Call, DatabaseAction } from "../../../sim/engine/contract/call.ts";
import { Secrets } from "../../../sim/engine/text/secrets.ts";
import { transactionOutcome } from "../../../sim/services/calls/actions.ts";
import { sqlRequest } from "../../../sim/services/databases/sql/describe-sql.ts";
import { describeChanges } from "../../../sim/services/explain/page-changes.ts";
import { message, STARTUP } from "../../../sim/services/databases/postgres/wire.ts";
import { decodeCalls, type Write } from "./decode-calls.ts";

type Row = readonly [sql: string, action: DatabaseAction];

const BEGIN: DatabaseAction = { isControl: true, begins: true };
const COMMIT: DatabaseAction = { isControl: true, ends: "commit" };
const ROLLBACK: DatabaseAction = { isControl: true, ends: "rollback" };

const IN_BOTH: Row[] = [
  ["BEGIN", BEGIN],
  ["start transaction read only", BEGIN],
  ["COMMIT", COMMIT],
  ["commit work;", COMMIT],
  ["/* app */ COMMIT -- done", COMMIT],
  ["COMMIT AND NO CHAIN", COMMIT],
  ["COMMIT WORK AND CHAIN", { ...COMMIT, begins: true }],
  ["ROLLBACK", ROLLBACK],
  ["ROLLBACK AND CHAIN", { ...ROLLBACK, begins: true }],
  ["SAVEPOINT a", { isControl: true }],
  ["RELEASE SAVEPOINT a", { isControl: true }],
  ["ROLLBACK TO a", { isControl: true, undoesPart: true }],
  ["ROLLBACK WORK TO SAVEPOINT a", { isControl: true, undoesPart: true }],
  ["SET TRANSACTION ISOLATION LEVEL SERIALIZABLE", { isControl: true }],
  ["COMMIT; SELECT 1", COMMIT],
  ["COMMIT; BEGIN", { ...COMMIT, begins: true }],
  ["ROLLBACK; BEGIN; COMMIT", ROLLBACK],
  ["BEGIN; UPDATE t SET n = 1", { ...BEGIN, write: "update" }],
  ["BEGIN; UPDATE t SET n = 1; COMMIT;", { ...COMMIT, write: "update" }],
  ["SELECT 1 -- ; COMMIT", {}],
  ["SELECT '; COMMIT'", {}],
  ["SELECT n AS committed FROM t FOR UPDATE", {}],
  ["UPDATE t SET n = CASE WHEN n > 0 THEN 1 ELSE 0 END", { write: "update" }],
  ["DELETE FROM t", { write: "delete" }],
  ["INSERT INTO t (n) VALUES (1), (2)", { write: "insert" }],
  ["INSERT INTO t (n) SELECT n FROM t", { write: "insert" }],
  ["INSERT INTO t (conflict, duplicate) VALUES ('on conflict do nothing', 1)", { write: "insert" }],
  ["INSERT INTO t (n) VALUES (1); DELETE FROM t", { write: "mixed" }],
  ["WITH a AS (SELECT 1) SELECT (replace('a', 'b', 'c')) FROM a", {}],
  ["EXPLAIN INSERT INTO t (n) VALUES (1)", {}],
];
const IN_POSTGRES: Row[] = [
  ["END", COMMIT],
  ["END TRANSACTION AND CHAIN", { ...COMMIT, begins: true }],
  ["ABORT", ROLLBACK],
  ["PREPARE TRANSACTION 'a'", { ends: "prepare" }],
  ["COMMIT PREPARED 'a'", {}],
  ["ROLLBACK PREPARED 'a'", {}],
  ["EXECUTE debit(1)", {}],
  ["TRUNCATE t", {}],
  ["DO $$ BEGIN PERFORM 1; END $$", {}],
  ["CREATE TEMP TABLE u (n int) ON COMMIT DROP", {}],
  ["CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT CASE WHEN true THEN 1 END; END", {}],
  ["CREATE PROCEDURE p() BEGIN ATOMIC SELECT 1; DELETE FROM t; END; COMMIT", COMMIT],
  ["INSERT INTO t (n) VALUES (1) ON CONFLICT DO NOTHING", { write: "insert-or-ignore" }],
  ["INSERT INTO t (n) VALUES (1) ON CONFLICT (id) DO UPDATE SET n = 2", { write: "upsert" }],
  ["WITH a AS (SELECT 1) INSERT INTO t (n) SELECT * FROM a", { write: "insert" }],
  ["WITH a AS (INSERT INTO t (n) VALUES (1) RETURNING n) SELECT * FROM a", { write: "insert" }],
  ["WITH a AS (DELETE FROM t RETURNING n) INSERT INTO t (n) SELECT n FROM a", { write: "mixed" }],
  ["MERGE INTO t USING (SELECT 1) s ON true WHEN MATCHED THEN DELETE", { write: "mixed" }],
];
const IN_MYSQL: Row[] = [
  ["# it's done\nCOMMIT", COMMIT],
  ["SELECT 1 # ; COMMIT", {}],
  ["COMMIT NO RELEASE", COMMIT],
  ["XA START 'a'", BEGIN],
  ["XA COMMIT 'a' ONE PHASE", COMMIT],
  ["TRUNCATE t", { ends: "commit" }],
  ["CREATE TABLE u (n int)", { ends: "commit" }],
  ["CREATE TEMPORARY TABLE v (n int)", {}],
  ["CREATE PROCEDURE p() BEGIN DELETE FROM t; ROLLBACK; END", { ends: "commit" }],
  ["BEGIN NOT ATOMIC SELECT 1; END", {}],
  ["INSERT IGNORE INTO t (n) VALUES (1)", { write: "insert-or-ignore" }],
  ["INSERT LOW_PRIORITY IGNORE t (n) VALUES (1)", { write: "insert-or-ignore" }],
  ["INSERT INTO t (`ignore`) VALUES (1)", { write: "insert" }],
  ["INSERT INTO t (n) VALUES (1) ON DUPLICATE KEY UPDATE n = 2", { write: "upsert" }],
  ["REPLACE INTO t (n) VALUES (1)", { write: "upsert" }],
];

describe.each([
  ["postgres", IN_POSTGRES],
  ["mysql", IN_MYSQL],
] as const)("parsing SQL in the dialect %s", (dialect, rows) => {
  test.each([...IN_BOTH, ...rows])(
    "sqlRequest finds the transaction or write action of %j",
    (sql, action) => {
      expect(sqlRequest(dialect, sql, [], new Secrets()).action).toEqual(action);
    },
  );
});

const READY = message("Z", Buffer.from("I"));

/** Each query is followed by the command tags of its statements. */
function postgresCalls(...queries: (readonly [sql: string, ...tags: string[]])[]): Call[] {
  const writes = queries.flatMap(([sql, ...tags]): Write[] => [
    ["client", serialize.query(sql)],
    ["server", Buffer.concat([...tags.map((tag) => message("C", tag)), READY])],
  ]);
  return decodeCalls([["client", STARTUP], ["server", READY], ...writes]).slice(1);
}

const UPDATE = ["UPDATE t SET n = 1", "UPDATE 1"] as const;

test("COMMIT AND CHAIN belongs to the old transaction, and the next call to a new one", () => {
  const calls = postgresCalls(
    ["BEGIN", "BEGIN"],
    ["COMMIT AND CHAIN", "COMMIT"],
    UPDATE,
    ["END", "COMMIT"],
    UPDATE,
  );
  expect(calls.map(({ transaction }) => transaction)).toEqual([1, 1, 3, 3, null]);
});

test.each([
  ["END", "COMMIT", ""],
  ["COMMIT AND CHAIN", "COMMIT", ""],
  ["COMMIT", "ROLLBACK", ", then rolled back"],
  ["ABORT", "ROLLBACK", ", then rolled back"],
  ["PREPARE TRANSACTION 'a'", "PREPARE TRANSACTION", ", but the commit was not confirmed"],
  ["EXECUTE debit(1)", "UPDATE 1", ", never committed"],
  ["UPDATE t SET n = CASE WHEN n > 0 THEN 1 END", "UPDATE 1", ", never committed"],
])(
  "a transaction that ends with %s, for which PostgreSQL replies %s, is described as: 1 row updated%s",
  (sql, tag, ending) => {
    const calls = postgresCalls(["BEGIN", "BEGIN"], UPDATE, [sql, tag]);
    expect(describeChanges(calls)(calls[1] as Call)).toBe(`t: 1 row updated${ending}`);
  },
);

function mysqlPacket(sequence: number, ...payload: (number[] | Buffer)[]): Buffer {
  const bytes = Buffer.concat(payload.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.from([bytes.length, 0, 0, sequence]), bytes]);
}

test.each([
  ["is open", [0, 0, 0, 3, 0, 0, 0], "committed"],
  ["was rolled back after a deadlock", [0xff, 0xbd, 0x04], "open"],
])(
  "MySQL: a second BEGIN counts as a commit only if a transaction is open (here the first one %s)",
  (_, reply, outcome) => {
    const inTransaction = [0, 0, 0, 3, 0, 0, 0];
    const query = (sql: string, response: number[]): Write[] => [
      ["client", mysqlPacket(0, [3], Buffer.from(sql))],
      ["server", mysqlPacket(1, response)],
    ];
    const calls = decodeCalls([
      ["server", mysqlPacket(0, [10], Buffer.from("8.0\0"), Buffer.alloc(44))],
      ["client", mysqlPacket(1, Buffer.alloc(40))],
      ["server", mysqlPacket(2, [0, 0, 0, 2, 0, 0, 0])],
      ...query("BEGIN", inTransaction),
      ...query("UPDATE t SET n = 1", reply),
      ...query("BEGIN", inTransaction),
    ]).slice(1);
    expect(calls.map((call) => transactionOutcome(call, call.answer))).toEqual(["open", "open", outcome]);
    expect(calls.map(({ transaction }) => transaction)).toEqual([1, 1, 1]);
  },
);

test.each([
  [["INSERT 0 0"], "no-match"],
  [["DELETE 0"], "no-match"],
  [["INSERT 0 1"], undefined],
  [["UPDATE 0", "UPDATE 0"], "no-match"],
  [["UPDATE 1", "UPDATE 0", "UPDATE 0"], undefined],
])("the PostgreSQL command tags %j set the response's noChange field to %s", (tags, expected) => {
  expect(postgresCalls(["", ...tags]).map(({ answer }) => answer?.noChange)).toEqual([expected]);
});

test.each([
  ["EXEC", "*1\r\n:1", "committed", undefined],
  ["EXEC", "*-1", "rolled-back", "no-match"],
  ["EXEC", "-EXECABORT discarded", "failed", undefined],
  ["DISCARD", "+OK", "rolled-back", undefined],
  ["SET k v NX", "$-1", "open", "no-match"],
  ["SET k v NX GET", "$-1", "open", undefined],
  ["SET k v XX GET", "$-1", "open", "no-match"],
  ["GETSET k v", "$-1", "open", undefined],
])("Redis: %s with the reply %j leaves a transaction %s", (command, reply, outcome, noChange) => {
  const words = command.split(" ").map((word) => `$${word.length}\r\n${word}\r\n`);
  const calls = decodeCalls([
    ["client", `*${words.length}\r\n${words.join("")}`],
    ["server", `${reply}\r\n`],
  ]);
  expect(calls.map((call) => [transactionOutcome(call, call.answer), call.answer?.noChange])).toEqual([
    [outcome, noChange],
  ]);
});

/** An `OP_MSG` whose ids are 0. */
function mongodbMessage(document: object): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(21), bson(document)]);
  bytes.writeInt32LE(bytes.length);
  bytes.writeInt32LE(2013, 12);
  return bytes;
}

test.each<[object, object, DatabaseAction, string?]>([
  [{ commitTransaction: 1 }, {}, COMMIT],
  [{ abortTransaction: 1 }, {}, ROLLBACK],
  [{ find: "commits" }, {}, {}],
  [{ insert: "t" }, { n: 1 }, { write: "insert" }],
  [{ delete: "t" }, { n: 0 }, { write: "delete" }, "no-match"],
  [{ update: "t", updates: [{}] }, { n: 1, nModified: 0 }, { write: "update" }, "same-values"],
  [{ update: "t", updates: [{ upsert: true }] }, { n: 1, nModified: 0, upserted: [{}] }, { write: "upsert" }],
  [{ findAndModify: "t", upsert: true }, { lastErrorObject: { n: 1 }, value: null }, { write: "upsert" }],
  [{ findAndModify: "t" }, { lastErrorObject: { n: 1 }, value: { n: 0 } }, { write: "update" }],
  [
    { findAndModify: "t", remove: true },
    { lastErrorObject: { n: 0 }, value: null },
    { write: "delete" },
    "no-match",
  ],
])(
  "MongoDB: the command %j with the reply %j is classified as the expected action",
  (...[command, reply, action, noChange]) => {
    const calls = decodeCalls([
      ["client", mongodbMessage(command)],
      ["server", mongodbMessage({ ...reply, ok: 1 })],
    ]);
    expect(calls.map((call) => [call.action, call.answer?.noChange])).toEqual([[action, noChange]]);
  },
);
