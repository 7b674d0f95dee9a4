// Keeps two accounts on its own disk, as `STORE` says, and moves money between them. Without `FIXED`, that takes two writes.
import fs from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { promisify } from "node:util";

const { STORE, PRAGMAS = "" } = process.env;
const FIXED = process.env.FIXED === "1";

function inFiles(write, rename) {
  const read = (name) => (fs.existsSync(name) ? JSON.parse(fs.readFileSync(name, "utf8")) : {});
  const show = () => ({ a: 100, b: 0, ...read("a.json"), ...read("b.json") });
  async function move() {
    const { a, b } = show();
    if (FIXED) {
      await write("draft", JSON.stringify({ a: a - 10, b: b + 10 }));
      await rename("draft", "a.json");
    } else {
      await write("a.json", JSON.stringify({ a: a - 10 }));
      await write("b.json", JSON.stringify({ b: b + 10 }));
    }
  }
  return { show, move };
}

async function inSqlite() {
  const binding = createRequire(import.meta.url)(STORE);
  const db = new (binding.DatabaseSync ?? binding.Database ?? binding)("bank.db");
  const exec = STORE === "sqlite3" ? promisify(db.exec.bind(db)) : (sql) => db.exec(sql);
  const all = STORE === "sqlite3" ? promisify(db.all.bind(db)) : (sql) => db.prepare(sql).all();
  await exec(`${PRAGMAS}; create table if not exists accounts (name text primary key, cents integer);
    insert or ignore into accounts values ('a', 100), ('b', 0)`);
  async function move() {
    if (FIXED) return exec("update accounts set cents = cents + iif(name = 'a', -10, 10)");
    await exec("update accounts set cents = cents - 10 where name = 'a'");
    await exec("update accounts set cents = cents + 10 where name = 'b'");
  }
  return { show: () => all("select * from accounts order by name"), move };
}

const { show, move } =
  STORE === "files"
    ? inFiles(fs.promises.writeFile, fs.promises.rename)
    : STORE === "blocking"
      ? inFiles(fs.writeFileSync, fs.renameSync)
      : await inSqlite();

createServer(async (request, response) => {
  try {
    if (request.method === "POST") await move();
    response.setHeader("content-type", "application/json").end(JSON.stringify(await show()));
  } catch {
    response.writeHead(500).end();
  }
}).listen(80);
