/**
 * What customers use: items with prices, and orders. Written as for production: nothing here knows the
 * simulator.
 */
import express from "express";
import { db } from "./connections.ts";
import { steps } from "./steps.ts";

const { PORT = "3000" } = process.env;
const ATTEMPTS = 3;

const app = express();
app.use(express.json());

app.get("/items/:id", async (request, response) => {
  response.json(await steps.findItem(request.params.id));
});

app.put("/items/:id/price", async (request, response) => {
  const { price } = request.body as { price: number };
  const { id } = request.params;
  await db.query("update items set price = $1, version = version + 1 where id = $2", [price, id]);
  await steps.itemChanged(id);
  response.end();
});

app.post("/orders", async (request, response) => {
  const { id, item } = request.body as { id: string; item: string };
  const { price } = await steps.findItem(item);
  if (!(await steps.takeFromStock(id, item))) {
    response.status(409).json({ error: "sold out" });
    return;
  }
  for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
    try {
      await steps.charge(id, price);
      await db.query("update orders set is_paid = true where id = $1", [id]);
      response.status(201).json({ id });
      return;
    } catch (error) {
      console.warn(`attempt ${attempt} to charge ${id}: ${String(error)}`);
    }
  }
  response.status(503).json({ error: "the payment is not confirmed" });
});

app.get("/report", async (_request, response) => {
  const { rows: items } = await db.query("select id, price from items order by id");
  const { rows: orders } = await db.query("select id, item from orders order by id");
  const { rows: invoices } = await db.query("select * from invoices order by number, order_id");
  response.json({ items, orders, invoices });
});

app.listen(Number(PORT), () => console.log(`the shop listens on ${PORT}`));
