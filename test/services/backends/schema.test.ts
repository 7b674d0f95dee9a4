import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { onOwnDatabase } from "../../../sim/services/databases/postgres/schema/one-database.ts";
import { readSchema } from "../../../sim/services/databases/postgres/schema/read-schema.ts";
import { splitSql, type Statement } from "../../../sim/services/databases/sql/split-sql.ts";
import { folderOf } from "../../support/folder-of.ts";

type Files = Parameters<typeof folderOf>[0];

const read = (files: Files, schema = ".") => readSchema(join(folderOf(files), "system.ts"), schema);
const empty = (names: readonly string[]): Files => Object.fromEntries(names.map((name) => [name, ""]));
const namesIn = (files: Files, schema?: string) => read(files, schema).scripts.map(({ name }) => name);
const sqlOf = (statements: readonly Statement[]) => statements.map(({ sql }) => sql);

describe("SQL script parsing", () => {
  test.each([
    `select 'a;''b', "c;""d"`,
    String.raw`select E'a\';b', 'c\'`,
    "select $$a;$$, $f$ $$; $f$, a$b$, $1",
    "select /* a; /* b; */ c; */ 1 -- d;\n + 2",
    "create rule r as on insert to t do also (select 1; select 2)",
    "create function f() returns int begin atomic select case when true then 1 end; select 2; end",
    "select '\n-- migrate:down\n\\connect a\n'",
    "begin",
  ])("%j is a single statement", (sql) => {
    expect(sqlOf(splitSql(`${sql};;\nselect 0`))).toEqual([sql, "select 0"]);
  });

  test.each(["select 'a; b", "select $$a; b", "/* a; b"])(
    "the unterminated text %j is passed on unsplit",
    (sql) => {
      expect(sqlOf(splitSql(sql))).toEqual([sql]);
    },
  );

  test("backslashes escape quotes after standard_conforming_strings = off", () => {
    expect(splitSql(String.raw`set standard_conforming_strings = off; select 'a\';b'`)).toHaveLength(2);
  });

  test("the data rows of a COPY are not parsed as SQL", () => {
    expect(splitSql("\nCOPY t (a) FROM stdin;\nit's;\n\\\\.\n\\.\nselect 1")).toMatchObject([
      { sql: "COPY t (a) FROM stdin", line: 2, rows: { text: "it's;\n\\\\.\n", line: 3 } },
      { sql: "select 1", line: 6 },
    ]);
  });

  test.each([
    ["-- migrate:up transaction:false", "-- migrate:down"],
    ["-- +goose Up\n-- +goose StatementBegin", "-- +goose StatementEnd\n-- +goose down"],
    ["-- +migrate Up notransaction", "-- +migrate Down"],
    ["-- Up Migration", "---- Down Migration: drops it"],
    ["", "---- create above / drop below ----"],
    ["", "-- //@UNDO"],
    ["-- Up", "-- Down"],
    ["-- atlas:txtar\n-- checks.sql --\nselect 0;\n-- migration.sql --", "-- down.sql --"],
  ])("only the section between %j and %j runs", (up, down) => {
    expect(sqlOf(splitSql(`${up}\nselect 1\n${down}\nselect 2;\n\\gexec`))).toEqual(["select 1"]);
  });

  test("only the up section runs, even if the down section comes first", () => {
    expect(sqlOf(splitSql("-- Down Migration\nselect 2;\n-- Up Migration\nselect 1;"))).toEqual(["select 1"]);
  });

  test.each(["-- down", "-- Down migration is not needed", "/*\n-- migrate:down\n*/", "-- down.sql"])(
    "%j is an ordinary comment",
    (comment) => {
      expect(splitSql(`select 1;\n${comment}\nselect 2;`)).toHaveLength(2);
    },
  );

  test.each([
    [`ALTER DATABASE "my shop" SET a = 'b'`, "ALTER DATABASE postgres SET a = 'b'"],
    ["grant connect on database shop to a", "grant connect on database postgres to a"],
    ["alter role a in database shop set b = 1", "alter role a in database postgres set b = 1"],
    ["alter table database add b int", "alter table database add b int"],
    ["grant select on database to a", "grant select on database to a"],
  ])("%j runs as %j", (sql, expected) => {
    expect(splitSql(sql).map((statement) => onOwnDatabase(statement))).toEqual([expected]);
  });
});

describe("migration folders", () => {
  test.each([
    ["golang-migrate", ["2_b.up.sql", "10_c.up.sql"], ["2_b.down.sql", "notes.txt"]],
    [
      "plain",
      ["001.sql", "002.SQL", "3-cool-down.sql", "markdown.sql"],
      ["down.sql", "old/1.sql", "._1.sql"],
    ],
    ["postgrator", ["1.do.a.sql", "2.do.sql"], ["1.undo.a.sql", "2.undo.sql"]],
    ["db-migrate", ["sqls/1-a-up.sql"], ["1-a.js", "sqls/1-a-down.sql"]],
    ["pairs", ["1_a.sql", "2_up_b.sql"], ["1_a_rollback.sql", "2_down_b.sql"]],
    ["Prisma", ["0_init/migration.sql", "2024_a/migration.sql"], ["migration_lock.toml", "0_init/down.sql"]],
    ["Diesel", ["20170101000000_a/up.sql", "2018-01-01-000000_b/up.sql"], ["20170101000000_a/down.sql"]],
    ["Supabase", ["roles.sql", "migrations/1_a.sql", "seed.sql"], ["config.toml", "tests/a.sql"]],
    [
      "Flyway",
      [
        "beforeMigrate.sql",
        "V1__a.sql",
        "V1_1__b.sql",
        "later/V1.2__c.sql",
        "V2__c.sql",
        "V10__d.sql",
        "R__a.sql",
        "R__a_b.sql",
        "afterMigrate.sql",
      ],
      ["U2__c.sql", "afterMigrateError.sql", "V3__e.java"],
    ],
    ["Flyway's baseline", ["B2__all.sql", "V3__c.sql"], ["B1__all.sql", "V1__a.sql", "V2__b.sql"]],
  ])("%s: %j run in this order, and %j are reported as skipped", (_, taken, others) => {
    const { scripts, notes } = read(empty([...others, ...taken]));
    expect(scripts.map(({ name }) => name)).toEqual(taken);
    const named = notes.flatMap((note) => /^skipped in \.: (.*?) \(/.exec(note)?.[1]?.split(", "));
    expect(new Set(named)).toEqual(new Set(others));
  });

  test("Drizzle's _journal.json determines which migrations run, and their order", () => {
    const journal = JSON.stringify({ entries: [{ tag: "1_b" }, { tag: "1_a" }] });
    const { scripts, notes } = read({
      ...empty(["1_a.sql", "1_b.sql", "2.sql"]),
      "meta/_journal.json": journal,
    });
    expect(scripts.map(({ name }) => name)).toEqual(["1_b.sql", "1_a.sql"]);
    expect(notes[0]).toBe("skipped in .: 2.sql (not listed in the migration tool's journal or plan file)");
  });

  test("sqitch.plan determines which migrations run, and their order", () => {
    const plan = "%project=shop\n\nusers 2026 # a\nitems [users] 2026\n@v1 2026\nusers [users@v1] 2026\n";
    const order = ["deploy/users@v1.sql", "deploy/items.sql", "deploy/users.sql"];
    expect(namesIn({ ...empty([...order, "verify/users.sql"]), "sqitch.plan": plan })).toEqual(order);
  });

  test("an Atlas checkpoint replaces the earlier migrations", () => {
    const { scripts, notes } = read({ "1.sql": "", "2.sql": "-- atlas:checkpoint\n", "3.sql": "" });
    expect(scripts.map(({ name }) => name)).toEqual(["2.sql", "3.sql"]);
    expect(notes).toEqual(["skipped in .: 1.sql (replaced by a later baseline)"]);
  });
});

describe("schema files", () => {
  test.each([
    ["db/schema.sql", "db/schema.sql"],
    ["schema.sql", "schema.sql"],
    ["migrations", "migrations/1.sql"],
    ["my db/schema.sql", "my db/schema.sql"],
    ["./my db/schema.sql", "./my db/schema.sql"],
  ])("the schema %j is a path", (schema, name) => {
    expect(namesIn(empty([name]), schema)).toEqual([name]);
  });

  test.each(["db/shema.sql", "shema.sql", "db/migrations", "./my db"])(
    "the schema %j is rejected as a missing path",
    (schema) => {
      expect(() => read(empty(["db/schema.sql"]), schema)).toThrow(/^schema: there is no /);
    },
  );

  test.each(["analyze", "select(1.5/2)", "--db/schema.sql", "/* a */ select 1", "table public.sql"])(
    "the schema %j is SQL",
    (text) => {
      expect(namesIn(empty(["db/schema.sql"]), text)).toEqual(["schema"]);
    },
  );

  test("a UTF-16 file with CRLF line endings is read like its UTF-8 equivalent", () => {
    const text = "-- migrate:up\nselect 'é\n';\n-- migrate:down\nselect 2;";
    const saved = Buffer.from(`\uFEFF${text.replaceAll("\n", "\r\n")}`, "utf16le");
    expect(read({ "1.sql": saved })).toEqual(read({ "1.sql": text }));
  });

  test("statements from an included file keep that file's name and line numbers", () => {
    const { scripts, notes } = read({
      "a.sql": "\\set ON_ERROR_STOP on\n\\ir parts/b.sql",
      "parts/b.sql": "\nselect 1",
    });
    expect(scripts[0]?.steps).toMatchObject([{ file: "parts/b.sql", line: 2, sql: "select 1" }]);
    expect(notes).toEqual([]);
  });

  test.each<[Files, string, RegExp]>([
    [{ "a.dump": "PGDMP\x01\0" }, "a.dump", /^a\.dump: a binary dump, in the custom format.*pg_restore/],
    [{ "a.tar": "toc.dat\0\0" }, "a.tar", /in the tar format/],
    [{ "a/toc.dat": "PGDMP" }, "a", /in the directory format/],
    [{ "a.sql": Buffer.from("\nselect 'é'", "latin1") }, "a.sql", /^a\.sql:2: not UTF-8/],
    [{ "a.sql": "\n\\copy t from a.csv" }, "a.sql", /^a\.sql:2: psql's command \\copy is not supported/],
    [{ "a.sql": "\\i a.sql" }, "a.sql", /^a\.sql:1: a\.sql includes itself/],
    [{ "m/1_a.ts": "" }, "m", /are programs, such as 1_a\.ts.*pg_dump/],
    [{ "schema.prisma": "" }, "schema.prisma", /is not SQL: give the folder of your migrations/],
    [{ "m/1.down.sql": "" }, "m", /has no \.sql files that build a schema/],
    [{ "meta/_journal.json": "<<<<" }, ".", /is not a journal of Drizzle/],
  ])("the unusable schema %j is rejected with the cause", (files, schema, problem) => {
    expect(() => read(files, schema)).toThrow(problem);
  });
});
