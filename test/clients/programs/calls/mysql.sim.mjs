import { defineSystem, mysql } from "cache-sim/node";
import * as mariadb from "mariadb";
import * as mysql2 from "mysql2/promise";

const schema = "create table users (id int primary key, password text, born datetime, score double)";

async function run(driver) {
  const db = await driver.createConnection({
    host: "db",
    user: "root",
    password: "s3cr3t-login",
    database: "app",
    multipleStatements: true,
  });
  const row = [-1, "s3cr3t-row", new Date(86_401_000), null];
  await db.beginTransaction();
  await db.execute("insert into `users` (id, password, born, score) values (?, ?, ?, ?)", row);
  await db.commit();
  await db.query("insert into users (id) values (-1)").catch(() => {});
  await db.query("update users set score = 1.5; select * from users");
  for (const id of [-1, 2, -1]) await db.execute("select * from users where id = ?", [id]);
}

export const system = defineSystem({
  machines: { db: mysql({ schema, database: "app" }) },
  operations: { mysql2: { run: () => run(mysql2) }, mariadb: { run: () => run(mariadb) } },
});
