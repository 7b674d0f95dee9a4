// Each route makes three calls, of which a fault fails the second. It answers with their results.
import { createServer } from "node:http";

const outcomeOf = (call) =>
  call.then(
    () => "ok",
    (error) => String(error.errno ?? error.code),
  );

async function transaction(query, insert) {
  await query("begin");
  const outcomes = [];
  for (const table of ["one", "two", "one"]) outcomes.push(await outcomeOf(insert(table)));
  await query("commit");
  return [...outcomes, (await query("select n from one")).length];
}

async function withPg(insert) {
  const db = new (await import("pg")).default.Client({ host: "db" });
  await db.connect();
  return transaction(async (sql) => (await db.query(sql)).rows, insert.bind(null, db));
}

async function withMysql(method) {
  const db = await (await import("mysql2/promise")).createConnection("mysql://root@db/app");
  return transaction(
    async (sql) => (await db.query(sql))[0],
    (table) => db[method](`insert into ${table} values (?)`, [1]),
  );
}

const routes = {
  "pg-simple": () => withPg((db, table) => db.query(`insert into ${table} values (1)`)),
  "pg-extended": () => withPg((db, table) => db.query(`insert into ${table} values ($1)`, [1])),
  async postgres() {
    const sql = (await import("postgres")).default({ host: "db", max: 1 });
    return transaction(
      (text) => sql.unsafe(text),
      (table) => sql.unsafe(`insert into ${table} values ($1)`, [1]),
    );
  },
  "mysql2-query": () => withMysql("query"),
  "mysql2-execute": () => withMysql("execute"),
  async ioredis() {
    const redis = new (await import("ioredis")).Redis("redis://db");
    const replies = await redis.pipeline().incr("one").set("two", 1).incr("one").exists("two").exec();
    return replies.map(([error, reply]) => error?.message.split(" ")[0] ?? reply);
  },
  async mongodb() {
    const db = new (await import("mongodb")).MongoClient("mongodb://db/app").db();
    const outcomes = [];
    for (const name of ["one", "two", "one"])
      outcomes.push(await outcomeOf(db.collection(name).insertOne({})));
    return [...outcomes, await db.collection("two").countDocuments()];
  },
};

createServer(async ({ url }, response) => response.end(JSON.stringify(await routes[url.slice(1)]()))).listen(
  80,
);
