import { defineSystem, mysql } from "cache-sim/node";
import driver from "mysql2";
import { DataSource, EntitySchema } from "typeorm";
import { invariants, pooled, transferInput } from "./bank.ts";

const URL = "mysql://clerk:secret@db/bank";
const entity = (name, columns) => new EntitySchema({ name, columns });
const Account = entity("account", { id: { type: Number, primary: true }, balance: { type: Number } });
const source = pooled(() =>
  new DataSource({ type: "mysql", driver, url: URL, entities: [Account] }).initialize(),
);
const connect = (url = URL) =>
  driver
    .createConnection(url)
    .on("error", () => {})
    .promise();
const outcome = (work) =>
  work.then(
    () => "ok",
    ({ code }) => code,
  );
const take = (client, id) => client.execute("update account set balance = balance - 1 where id = ?", [id]);

export const system = defineSystem({
  machines: {
    db: mysql({ schema: "./bank.sql", database: "bank", config: { innodb_lock_wait_timeout: 2 } }),
  },
  operations: {
    transfer: {
      input: transferInput,
      run: async ({ input: { id, from, to } }) =>
        (await source()).transaction(async (manager) => {
          await manager.decrement(Account, { id: from }, "balance", 1);
          await manager.increment(Account, { id: to }, "balance", 1);
          await manager.query("insert into transfer (id) values (?)", [id]);
        }),
    },
    books: {
      weight: 0,
      async run() {
        const client = connect();
        const [[{ total }]] = await client.query("select sum(balance) as total from account");
        const [rows] = await client.query("select * from transfer");
        return { total: Number(total), ids: rows.map(({ id }) => id), rows };
      },
    },
    abandon: {
      weight: 0,
      async run() {
        const client = connect();
        await client.beginTransaction();
        await take(client, 3);
      },
    },
    conflict: {
      weight: 0,
      async run() {
        const [a, b] = [connect(), connect()];
        await Promise.all([a.beginTransaction(), take(a, 1), b.beginTransaction(), take(b, 2)]);
        const outcomes = await Promise.all([take(a, 2), take(b, 1)].map(outcome));
        await Promise.all([a.rollback(), b.rollback()]);
        return outcomes;
      },
    },
    time: {
      weight: 0,
      async run() {
        const client = connect("mysql://db/other");
        const [[row]] = await client.query(
          "select database() db, now() now, sleep(0.5), timestampdiff(microsecond, now(6), sysdate(6)) us",
        );
        return [row.db, row.now, Math.round(row.us / 1000)];
      },
    },
  },
  audit: "books",
  invariants,
});
