/** Prints the same on a simulated machine as in Node.js. */
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { open, SqliteError, value } from "./open.mjs";

function show(what, work) {
  try {
    console.log(what, JSON.stringify(work()));
  } catch (error) {
    console.log(what, "throws", error.code, error.message, error instanceof SqliteError);
  }
}

const folder = mkdtempSync("/tmp/sqlite-");
process.chdir(folder);
for (const mode of ["delete", "truncate", "wal"]) {
  const [a, b] = [open(`${mode}.db`), open(`${folder}/${mode}.db`, { timeout: 20 })];
  const count = (db) => value(db, "select count(*) from t");
  show("mode", () => value(a, `pragma journal_mode = ${mode}`));
  a.exec("pragma cache_size = 2; create table t (n integer primary key, b); insert into t values (1, 'one')");
  await new Promise((resolve) => setTimeout(resolve, 1));
  show("constraint", () => a.prepare("insert into t values (1, 1)").run());
  show("too large", () => a.prepare("select 9007199254740993 from t").all());
  a.function("check_small", (n) => {
    if (n > 50) throw new RangeError("too large");
    return n;
  });
  const numbers = "with recursive s(n) as (select 2 union all select n + 1 from s where n < 99)";
  show("callback", () => a.exec(`${numbers} insert into t select check_small(n), randomblob(3000) from s`));
  a.exec("begin; insert into t values (100, 1)");
  show("uncommitted", () => count(b));
  show("second writer", () => b.exec("delete from t"));
  a.exec(`${numbers} insert into t select n, randomblob(3000) from s`);
  show("spilled", () => count(b));
  a.exec("commit");
  const rows = b.prepare("select n from t").iterate();
  rows.next();
  a.exec("pragma busy_timeout = 0");
  show("write beside a reader", () => a.prepare("delete from t where n > 90").run().changes);
  show("the reader's rows", () => [...rows].length);
  a.exec(`vacuum; vacuum into '${mode}.copy'; attach '${mode}.copy' as copy`);
  a.exec("begin; delete from copy.t where n = 1; delete from main.t where n = 2; commit");
  show("copy", () => count(open(`${mode}.copy`)));
  if (a.backup) console.log("backup", await a.backup(`${mode}.bak`), count(open(`${mode}.bak`)));
  a.close();
  b.close();
  show("size", () => statSync(`${mode}.db`).size);
}
show("no folder", () => open("missing/a.db"));
rmSync(folder, { recursive: true });
