import { systemOf } from "../../../fixtures/effects/system.mjs";

const SCHEMA = `
  create table items (id integer primary key autoincrement, name text unique);
  create table audit (x);
  create table kinds (big integer primary key, twice as (small * 2), small, doc, bytes, ratio, word);
  insert into kinds values (9007199254740993, 1, '{"b": 1,  "a": 2}', x'00ff', 0.1 + 0.2, 'it''s');
  create trigger audit after insert on kinds begin insert into audit values ('insert'); end;
  create table parts (n, big references kinds on delete cascade);
  insert into parts values (1, 9007199254740993), (2, null), (2, null)`;

async function open() {
  const { BINDING, MODE } = process.env;
  const binding = await import(BINDING);
  const connect = () => new (binding.DatabaseSync ?? binding.default)("shop.db");
  const db = connect();
  db.exec(`pragma journal_mode = ${MODE}; pragma foreign_keys = on`);
  const rows = (sql) => db.prepare(sql).all();
  if (rows("select * from sqlite_master").length === 0) db.exec(SCHEMA);
  return {
    insert: (name) => db.prepare("insert into items (name) values (?)").run(name).lastInsertRowid,
    update: (id, name) => db.prepare("update items set name = ? where id = ?").run(name, id),
    remove: (id) => db.prepare("delete from items where id = ?").run(id),
    dump: () =>
      [
        "* from items",
        "* from audit",
        "quote(big), twice, doc, hex(bytes), ratio, word from kinds",
        "n, quote(big) from parts",
        "sql from sqlite_master",
      ].map((what) => rows(`select ${what} order by 1`)),
    churn: () => db.exec("update kinds set small = 2; insert into parts values (2, null)"),
    hold: (id) => void connect().exec(`begin; update items set name = 'held' where id = ${id}`),
  };
}

export const system = systemOf(import.meta.url, null, open, {
  variants: {
    better: { summary: "better-sqlite3", env: { BINDING: "better-sqlite3", MODE: "wal" } },
    node: { summary: "node:sqlite", env: { BINDING: "node:sqlite", MODE: "delete" } },
  },
});
