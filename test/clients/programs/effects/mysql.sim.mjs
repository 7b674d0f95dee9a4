import { createPool } from "mysql2/promise";
import { mysql, systemOf } from "../../../fixtures/effects/system.mjs";

const schema = `
  create table items (id int auto_increment primary key, name varchar(20) unique);
  create table small (id tinyint auto_increment primary key);
  create table audit (x text);
  create table kinds (big bigint primary key, twice int as (small * 2) stored, small int, doc json, bytes blob, ratio float,
    mood enum('ok', 'sad'), at timestamp(3) null, flag bit(1), word varchar(9) character set latin1);
  insert into kinds values (9007199254740993, default, 1, '{"b": 1,  "a": "it''s"}', x'00ff', 1.2345678, 'ok', '2026-02-03 04:05:06.789', 1, 'é');
  create trigger audit after insert on kinds for each row insert into audit values ('insert');
  create table parts (word varchar(9), big bigint, foreign key (big) references kinds (big) on delete cascade);
  insert into parts values ('a', 9007199254740993), ('A', null)`;

export const system = systemOf(import.meta.url, mysql({ schema }), () => {
  const pool = createPool({
    host: "db",
    user: "app",
    database: "app",
    multipleStatements: true,
    supportBigNumbers: true,
  });
  const rows = async (sql, ...values) => (await pool.query(sql, values))[0];
  return {
    insert: async (name) => (await rows("insert into items (name) values (?)", name)).insertId,
    update: (id, name) => rows("update items set name = ? where id = ?", name, id),
    remove: (id) => rows("delete from items where id = ?", id),
    dump: () =>
      rows(
        "checksum table items, small, audit, kinds, parts; select trigger_name, action_statement from information_schema.triggers where trigger_schema = 'app'",
      ),
    churn: () =>
      rows(`update kinds set mood = 'sad'; insert into parts values ('a', null); insert into small values ();
        create table later as select 1 as n`),
    hold: async (id) =>
      void (await (
        await pool.getConnection()
      ).query(`begin; update items set name = 'held' where id = ${id}`)),
  };
});
