import express from "express";
import { z } from "zod";
import { found, refuse, rowId } from "../shared/errors.mjs";
import { first, pool, transaction } from "../shared/postgres.mjs";
import { serveExpress } from "../shared/serve.mjs";
import { FIXED } from "../shared/settings.mjs";

async function provider(path, body) {
  const response = await fetch(`${process.env.PAYMENTS_URL}/v1/${path}`, {
    method: "POST",
    headers: { authorization: `Bearer ${process.env.PAYMENTS_KEY}`, "content-type": "application/json" },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(4000),
  });
  if (!response.ok) throw refuse(502, `the payment provider answered ${response.status}`);
  return response.json();
}

// An account becomes a customer of the provider when it first needs one.
async function ensureCustomer(db, id) {
  const sql = `select * from accounts where id = $1 ${FIXED ? "for no key update" : ""}`;
  const account = found(await first(db, sql, [id]));
  if (account.customer_id) return account.customer_id;
  const customer = await provider("customers", { email: account.email, metadata: { account_id: id } });
  await db.query("update accounts set customer_id = $2 where id = $1", [id, customer.id]);
  return customer.id;
}
const customerOf = (id) => (FIXED ? transaction((db) => ensureCustomer(db, id)) : ensureCustomer(pool, id));

const app = express().use(express.json());
app.post("/accounts", async (request, response) => {
  const { email } = z.object({ email: z.email() }).parse(request.body);
  const sql = "insert into accounts (email) values ($1) returning id, email, created_at";
  response.status(201).json(await first(pool, sql, [email]));
});
app.get("/accounts/:id", async (request, response) => {
  const sql = "select id, email, created_at from accounts where id = $1";
  response.json(found(await first(pool, sql, [rowId(request.params.id)])));
});
app.post("/accounts/:id/billing-portal", async (request, response) => {
  const customer = await customerOf(rowId(request.params.id));
  response.json({ url: (await provider("billing_portal/sessions", { customer })).url });
});
app.post("/accounts/:id/purchases", async (request, response) => {
  const id = rowId(request.params.id);
  const { amountCents } = z.object({ amountCents: z.int().positive().max(1_000_000) }).parse(request.body);
  const customer = await customerOf(id);
  const payment = await provider("payment_intents", { customer, amount: amountCents, currency: "usd" });
  const sql = "insert into purchases (account_id, amount_cents, payment_id) values ($1, $2, $3) returning *";
  response.status(201).json(await first(pool, sql, [id, amountCents, payment.id]));
});
app.get("/accounts/:id/purchases", async (request, response) => {
  const sql = "select * from purchases where account_id = $1 order by id";
  response.json((await pool.query(sql, [rowId(request.params.id)])).rows);
});
serveExpress(app);
