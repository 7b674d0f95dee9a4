import { defineSystem, redis } from "cache-sim/node";
import { createClient } from "redis";

async function run(RESP) {
  const db = await createClient({ url: "redis://db", RESP }).connect();
  const listener = await db.duplicate().connect();
  await db.sendCommand(["AUTH", "default", "s3cr3t-login"]);
  await listener.subscribe(["a", "b"], () => {});
  await db.publish("b", "hello");
  await listener.unsubscribe();
  await db.multi().hSet("user:1", { name: "ann", password: "s3cr3t-row" }).incr("users").exec();
  const user = db.hGetAll("user:1");
  const wrong = db.get("user:1");
  const job = db.blPop("jobs", 0.1);
  await Promise.allSettled([user, wrong, job]);
  await listener.get("users");
}

export const system = defineSystem({
  machines: { db: redis() },
  operations: { resp2: { run: () => run(2) }, resp3: { run: () => run(3) } },
});
