import { expect, test } from "vitest";
import { type Handling, listing, type Routes, search, SETUP, sourceOf } from "./scripted-site.ts";

/** @param n the total that the job's request read */
type Job = (handling: Handling, n: number) => Promise<unknown>;

const batching =
  (note: Job): Job =>
  async (db) => {
    await db.read("docs");
    let count = 0;
    while (await db.swap("docs", { isSent: false }, { isSent: true })) count++;
    if (count > 0) await note(db, count);
  };
const count: Job = async ({ swap }) => (await swap("b", { n: 5 }, { n: 7 })) || swap("b", { n: 7 }, { n: 9 });
const open: Job = async (db) =>
  (await db.read("docs"), await db.find("b", { x: 1 })) || db.insert("b", { x: 1 });
const add: Job = async (db, n) => (await db.read("docs"), db.write({ total: { id: 1, n: n + 2 } }));
const mail: Job = async (db, n) => n === 5 && (await add(db, n), db.insert("b", {}));
const debounced: Job = ({ memory, insert }) => Promise.resolve(memory.delete("due") && insert("b", {}));

const addOnce: Job = batching(
  async ({ swap }) => (await swap("total", { n: 5 }, { n: 25 })) || swap("total", { n: 25 }, { n: 45 }),
);

test.each<[string, Job, string[]]>([
  ["adds a row for each batch", batching(({ insert }) => insert("b", {})), []],
  ["counts its batches", batching(count), []],
  ["opens a digest if it finds none", open, ["repeated-effect: b"]],
  ["stores what its request computed", add, ["lost-update: total.n"]],
  ["adds one amount for a whole batch", addOnce, ["lost-update: total.n"]],
  ["acts on its request's check", mail, ["repeated-effect: b"]],
  ["drops work that waits in memory", debounced, ["lost-update: b"]],
])("racing requests whose job %s", async (_, job, causes) => {
  const routes: Routes = {
    [SETUP]: ({ write }) => write({ total: { id: 1, n: 5 }, b: { id: 1, n: 5 } }),
    "GET /a": listing("b", "total"),
    "POST /a": async (db) => {
      await db.insert("docs", { isSent: false });
      const n = await db.query("total", ([row]) => Number(row?.["n"]));
      db.memory.set("due", true);
      db.after(job === debounced ? 100 : 5, () => job(db, n));
    },
  };
  const { findings } = await search("races", routes, { source: sourceOf(routes, () => ({ amount: 20 })) });
  expect([...new Set(findings.map(({ cause }) => cause))]).toEqual(causes);
});
