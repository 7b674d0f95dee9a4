import { defineSystem, postgres } from "cache-sim/node";
import { Client } from "pg";
import connect from "postgres";

const URL = "postgres://postgres:s3cr3t-login@db/postgres";
const schema = "create table users (id int primary key deferrable initially deferred, password text)";

async function withPg() {
  const db = new Client(URL);
  await db.connect();
  await db.query("begin");
  await db.query("insert into users (id, password) values ($1, $2), (2, null)", [1, "s3cr3t-row"]);
  await db.query("commit");
  await db.query("insert into users values ($1)", [1]).catch(() => {});
  await db.query("selec $1", [1]).catch(() => {});
  await db.query("select *, id = 1 as first from users");
  await db.query("listen news; notify news, 'hello'");
}

async function withPostgres() {
  const sql = connect(URL, { max: 1 });
  await sql.begin((inside) => inside`insert into users values (${1})`);
  await Promise.all([1, 2, 1].map((id) => sql`select id from users where id = ${id}`));
}

export const system = defineSystem({
  machines: { db: postgres({ server: "installed", schema }) },
  operations: { pg: { run: withPg }, postgres: { run: withPostgres } },
});
