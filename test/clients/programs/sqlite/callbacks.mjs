/** Prints what the package sqlite3 answers. */
import { mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { inspect } from "node:util";

const sqlite3 = createRequire(import.meta.url)("sqlite3").verbose();
const folder = mkdtempSync(`${tmpdir()}/sqlite3-`);
const shown = (each) => (each instanceof Error ? [each.message, each.errno, each.code] : each);
const print = (...all) => console.log(inspect(all.map(shown), { depth: 5, breakLength: Infinity }));
const printing =
  (label) =>
  (...results) =>
    print(label, ...results);
const ask = (owner, method, ...args) =>
  new Promise((resolve) => {
    owner[method](...args, function (...results) {
      resolve(print(method, args[0], ...results, this?.lastID, this?.changes));
    });
  });
const open = (name, ...mode) =>
  new Promise((resolve) => {
    const database = new sqlite3.Database(`${folder}/${name}`, ...mode, (error) => {
      print("open", error, database.open, database.mode);
      resolve(database);
    });
  });

print(sqlite3.VERSION, sqlite3.OPEN_CREATE, sqlite3.BUSY);
await open("missing", sqlite3.OPEN_READONLY);
const [a, b] = [await open("db"), await open("db")];
await ask(
  a,
  "exec",
  "create table t (id integer primary key, v unique); -- none\n insert into t (v) values ('é');",
);
for (const value of [
  1,
  2 ** 40,
  0.5,
  NaN,
  true,
  null,
  undefined,
  "",
  "a\0b",
  Buffer.alloc(0),
  Buffer.of(1),
  new Date(5),
  /x/,
  {},
  1n,
])
  await ask(a, "get", "select ?1 as v, typeof(?1) as type", [value]);
await ask(a, "all", 'select $a, :b, @c, ?5, "text"', { $a: 1, ":b": 2, "@c": 3, 5: 4 });
await ask(a, "all", "select ?, ?", 1, "b");
await ask(a, "get", "select ?", 1, 2);
await ask(a, "get", "select $a", { $b: 1 });
await ask(a, "get", "select 1 where 0");
await ask(a, "all", "selec");
await ask(a, "exec", "insert into t (v) values (2); nonsense");
for (const value of [3, 3]) await ask(a, "run", "insert into t (v) values (?)", value);
await ask(a, "map", "select id, v from t");
await new Promise((resolve) =>
  a.each("select * from t", printing("row"), (...all) => resolve(print(...all))),
);
for (const pragma of ["foreign_keys", "busy_timeout", "busy_timeout = 300", "busy_timeout"])
  await ask(a, "all", `pragma ${pragma}`);

const statement = a.prepare("select id from t where id > ?", 1);
for (const method of ["get", "get", "get", "get", "reset", "get", "all"]) await ask(statement, method);
await ask(a, "close");
await ask(statement, "finalize");
await ask(statement, "get");
await new Promise((resolve) => a.prepare("selec").on("error", (error) => resolve(print("event", error))));

a.serialize(() => {
  a.run("create table u (n)", printing("created"));
  for (const n of [1, 2]) a.run("insert into u values (?)", n, printing(n));
  a.all("select * from u", printing("serial"));
});
await ask(a, "wait");

// A writer waits for another while the program goes on, but not for longer than its timeout, and not in a deadlock.
await ask(a, "run", "begin immediate");
setTimeout(() => a.run("commit"), 50);
await ask(b, "run", "insert into u values (3)");
await ask(b, "exec", "begin immediate");
await ask(a, "run", "insert into u values (4)");
a.configure("busyTimeout", 600_000);
await ask(a, "exec", "begin; select * from u");
await ask(a, "run", "insert into u values (5)");
await ask(a, "run", "rollback");
await ask(b, "run", "commit");
await ask(a, "all", "select * from u");

for (const database of [a, b]) await ask(database, "close");
await ask(a, "get", "select 1");
rmSync(folder, { recursive: true });
console.error(
  await new Promise((resolve) =>
    new sqlite3.Database(":memory:").get("select datetime('now') || ' ' || random() as v", (_, { v }) =>
      resolve(v),
    ),
  ),
);
