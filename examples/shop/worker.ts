/**
 * Sends an invoice for each order that is paid. Several workers run, and a lock lets one of them work at a
 * time.
 */
import { randomUUID } from "node:crypto";
import { setTimeout as wait } from "node:timers/promises";
import { db, redis } from "./connections.ts";
import { steps } from "./steps.ts";

const LOCK = "lock:worker";
const LOCK_MS = 1000;
const PAUSE_MS = 100;
const RELEASE = `if redis.call("GET", KEYS[1]) == ARGV[1] then return redis.call("DEL", KEYS[1]) end return 0`;

async function work(): Promise<void> {
  const { rows } = await db.query<{ id: string }>(
    "select id from orders where is_paid and not is_mailed order by id limit 3",
  );
  for (const { id } of rows) {
    const invoice = await steps.numberInvoice(id);
    await steps.sendMail(id, invoice);
    await db.query("insert into invoices values ($1, $2) on conflict do nothing", [id, invoice]);
    await db.query("update orders set is_mailed = true where id = $1", [id]);
  }
}

for (;;) {
  const owner = randomUUID();
  try {
    if ((await redis.set(LOCK, owner, "PX", LOCK_MS, "NX")) === "OK") {
      await work().finally(() => redis.eval(RELEASE, 1, LOCK, owner));
    }
  } catch (error) {
    console.warn(`the worker tries again: ${String(error)}`);
  }
  await wait(PAUSE_MS);
}
