// Asks MariaDB for everything that depends on time, randomness or the order of its threads.
import { defineSystem, mysql } from "cache-sim/node";
import { createPool } from "mysql2";

const schema = `create table stock (id int primary key, n int);
insert into stock values (1, 0), (2, 0);
create table orders (id serial, at datetime(6) default now(6), luck double default rand())`;

const pool = createPool("mysql://db/app")
  .on("connection", (connection) => connection.on("error", () => {}))
  .promise();

async function session(...statements) {
  const connection = await pool.getConnection();
  const results = [];
  for (const sql of statements)
    results.push(
      await connection.query(sql).then(
        ([rows]) => rows,
        ({ message }) => message,
      ),
    );
  connection.release();
  return results;
}

const update = (id) => `update stock set n = n + 1 where id = ${id}`;

export const system = defineSystem({
  machines: { db: mysql({ schema }) },
  operations: {
    move: {
      input: (draw) => draw.int("first", 1, 2),
      run: ({ input }) => session("begin", update(input), "select sleep(0.03)", update(3 - input), "commit"),
    },
    order: { run: () => session("insert into orders () values ()", "select * from orders") },
  },
});
