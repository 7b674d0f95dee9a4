import { randomUUID } from "node:crypto";
import { getRequestListener } from "@hono/node-server";
import { Hono } from "hono";
import createKnex from "knex";
import { z } from "zod";
import { found, rowId } from "../shared/errors.mjs";
import { repeat } from "../shared/repeat.mjs";
import { answerHonoError, serve } from "../shared/serve.mjs";
import { FIXED } from "../shared/settings.mjs";

const db = createKnex({
  client: "mysql2",
  connection: process.env.DATABASE_URL,
  acquireConnectionTimeout: 5000,
});
const MeterInput = z.object({
  name: z.string().min(1).max(100),
  unit: z.enum(["requests", "seconds", "bytes"]),
});
const NewReading = z.object({
  customer: z.string().min(1).max(100),
  quantity: z.int().positive().max(1_000_000_000),
});

const loadMeter = async (c) =>
  found(
    await db("meters")
      .where("id", rowId(c.req.param("id")))
      .first(),
  );
const store = (readings) => db("readings").insert(readings).onConflict("id").ignore();

// Readings are many and small, so they are written in batches. A batch that fails stays for the next turn.
const buffer = [];
async function flush() {
  const batch = buffer.slice(0, 1000);
  if (batch.length === 0) return;
  await store(batch);
  buffer.splice(0, batch.length);
}

const app = new Hono().onError(answerHonoError);
app.post("/meters", async (c) => {
  const fields = MeterInput.parse(await c.req.json());
  const [id] = await db("meters").insert(fields);
  return c.json({ id, ...fields }, 201);
});
app.get("/meters", async (c) => c.json(await db("meters").orderBy("id")));
app.get("/meters/:id", async (c) => c.json(await loadMeter(c)));
app.put("/meters/:id", async (c) => {
  const fields = MeterInput.parse(await c.req.json());
  const { id } = await loadMeter(c);
  await db("meters").where({ id }).update(fields);
  return c.json({ id, ...fields });
});
app.post("/meters/:id/readings", async (c) => {
  const input = NewReading.parse(await c.req.json());
  const meter = await loadMeter(c);
  const reading = { ...input, id: randomUUID(), meter_id: meter.id, recorded_at: new Date() };
  if (FIXED) await store([reading]);
  else buffer.push(reading);
  return c.json({ id: reading.id }, 202);
});
app.get("/meters/:id/usage", async (c) => {
  const { id } = await loadMeter(c);
  const totals = db("readings").where("meter_id", id).select("customer").sum({ total: "quantity" });
  return c.json(await totals.groupBy("customer").orderBy("customer"));
});
serve(getRequestListener(app.fetch));
void repeat(2000, flush);
