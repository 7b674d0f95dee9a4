/**
 * Generates databases of any size, for the machine files in `test/clients/programs/effects` that execute any
 * query sent to them.
 */
import type { Data } from "../../sim/engine/contract/history.ts";

export const storeFile = (name: string): string => `./test/clients/programs/effects/${name}.sim.mjs`;

/** A SQL table expression whose column `n` has the numbers from 1 to `count`. */
export const numbersSql = (
  count: number,
): string => `(with recursive d (n) as (select 0 union all select n + 1 from d where n < 499)
  select 500 * a.n + b.n + 1 as n from d a, d b where a.n <= ${count} / 500 and 500 * a.n + b.n < ${count} order by 1) numbers`;

/** Each user has four orders, which are deleted together with the user. */
export const ordersSql = (count: number, noteBytes: number): string => `
  create table users (id int primary key, name varchar(20));
  create table orders (id int auto_increment primary key, user int, amount int, note text,
    foreign key (user) references users (id) on delete cascade on update cascade);
  insert into users select n, 'name' from ${numbersSql(count / 4)};
  insert into orders select n, ceil(n / 4), 0, repeat('x', ${noteBytes}) from ${numbersSql(count)}`;

export const ordersCommands = (count: number, noteBytes: number): Data[] => [
  {
    aggregate: 1,
    cursor: {},
    pipeline: [
      { $documents: [{ n: { $range: [1, count + 1] } }] },
      { $unwind: "$n" },
      { $set: { user: { $ceil: { $divide: ["$n", 4] } }, amount: 0, note: "x".repeat(noteBytes) } },
      { $out: "orders" },
    ],
  },
  { createIndexes: "orders", indexes: [{ key: { user: 1 }, name: "user" }] },
];
