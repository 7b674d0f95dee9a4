import { randomUUID } from "node:crypto";
import express from "express";
import createKnex from "knex";
import { z } from "zod";
import { found, refuse, rowId } from "../shared/errors.mjs";
import { provider } from "../shared/payments.mjs";
import { repeat } from "../shared/repeat.mjs";
import { serveExpress } from "../shared/serve.mjs";

const db = createKnex({ client: "pg", connection: process.env.DATABASE_URL, acquireConnectionTimeout: 5000 });
const Greeting = z.object({ recipient: z.email(), message: z.string().max(500).default("") });
const Purchase = Greeting.extend({
  amountCents: z.int().min(500).max(50_000),
  paymentMethod: z.string().min(1).max(255),
});
const SHOWN = ["id", "recipient", "message", "amount_cents"];
const UNFINISHED = ["started", "refunding"];

const log = (error) => console.error("refund:", error.message);
const charge = ({ id, amount_cents, source }) =>
  provider("charges", { amount: amount_cents, currency: "eur", source }, `charge-${id}`);

// The payment's state decides between the card and the refund: a commit whose answer was lost is not refunded.
async function refund(payment, chargeId) {
  const mark = (state) =>
    db("payments").where("id", payment.id).whereIn("state", UNFINISHED).update({ state });
  if (!(await mark("refunding"))) return;
  try {
    // Repeating the charge with its key is the way to learn what became of it.
    await provider("refunds", { charge: chargeId ?? (await charge(payment)).id }, `refund-${payment.id}`);
    await mark("refunded");
  } catch (error) {
    if (error.status !== 402) throw error;
    await mark("declined");
  }
}

async function refundAbandoned() {
  const abandoned = db("payments")
    .whereIn("state", UNFINISHED)
    .whereRaw("created_at < now() - interval '15 seconds'");
  for (const payment of await abandoned) await refund(payment).catch(log);
}

function issue(payment, chargeId, greeting) {
  return db.transaction(async (trx) => {
    const won = await trx("payments")
      .where({ id: payment.id, state: "started" })
      .update({ state: "completed" });
    if (!won) throw refuse(504, "the purchase took too long, and is refunded");
    const fields = {
      ...greeting,
      payment_id: payment.id,
      charge_id: chargeId,
      amount_cents: payment.amount_cents,
    };
    const [card] = await trx("gift_cards").insert(fields).returning(SHOWN);
    return card;
  });
}

const app = express().use(express.json());
app.post("/gift-cards", async (request, response) => {
  const { amountCents, paymentMethod, ...greeting } = Purchase.parse(request.body);
  const payment = { id: randomUUID(), amount_cents: amountCents, source: paymentMethod };
  await db("payments").insert(payment);
  const { id: chargeId } = await charge(payment);
  const card = await issue(payment, chargeId, greeting).catch(async (error) => {
    await refund(payment, chargeId).catch(log);
    throw error;
  });
  response.status(201).json(card);
});
app.get("/gift-cards", async (_request, response) => {
  response.json(await db("gift_cards").select(SHOWN).orderBy("id"));
});
app.get("/gift-cards/:id", async (request, response) => {
  response.json(found(await db("gift_cards").where("id", rowId(request.params.id)).first(SHOWN)));
});
app.put("/gift-cards/:id", async (request, response) => {
  const greeting = Greeting.parse(request.body);
  const [card] = await db("gift_cards")
    .where("id", rowId(request.params.id))
    .update(greeting)
    .returning(SHOWN);
  response.json(found(card));
});
serveExpress(app);
void repeat(5000, refundAbandoned);
