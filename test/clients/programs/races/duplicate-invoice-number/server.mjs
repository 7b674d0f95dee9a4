import express from "express";
import { createTransport } from "nodemailer";
import { DataTypes, Sequelize } from "sequelize";
import { z } from "zod";
import { found, refuse, rowId } from "../shared/errors.mjs";
import { serveExpress } from "../shared/serve.mjs";
import { FIXED } from "../shared/settings.mjs";

const { DATE, INTEGER, STRING } = DataTypes;
const db = new Sequelize(process.env.DATABASE_URL, { logging: false, pool: { acquire: 5000 } });
const Order = db.define("order", { email: STRING, totalCents: INTEGER, invoicedAt: DATE });
const Invoice = db.define("invoice", { orderId: INTEGER, number: INTEGER, totalCents: INTEGER });
const Counter = db.define(
  "counter",
  { name: { type: STRING, primaryKey: true }, value: INTEGER },
  { timestamps: false },
);
const mailer = createTransport(process.env.SMTP_URL, { from: "billing@shop.example" });
const NewOrder = z.object({ email: z.email(), totalCents: z.int().positive().max(10_000_000) });

// Invoice numbers must have no gaps, which rules out auto_increment.
async function nextNumber(transaction) {
  if (!FIXED) return ((await Invoice.max("number", { transaction })) ?? 0) + 1;
  const counter = await Counter.findByPk("invoice", { transaction, lock: true });
  await counter.update({ value: counter.value + 1 }, { transaction });
  return counter.value;
}

const app = express().use(express.json());
app.post("/orders", async (request, response) => {
  response.status(201).json(await Order.create(NewOrder.parse(request.body)));
});
app.get("/orders/:id", async (request, response) => {
  response.json(found(await Order.findByPk(rowId(request.params.id))));
});
app.post("/orders/:id/invoice", async (request, response) => {
  const { order, invoice } = await db.transaction(async (transaction) => {
    const order = found(await Order.findByPk(rowId(request.params.id), { transaction, lock: true }));
    if (order.invoicedAt) throw refuse(409, "this order has an invoice");
    const fields = { orderId: order.id, totalCents: order.totalCents, number: await nextNumber(transaction) };
    await order.update({ invoicedAt: new Date() }, { transaction });
    return { order, invoice: await Invoice.create(fields, { transaction }) };
  });
  const text = `Your invoice for order ${order.id} comes to ${(order.totalCents / 100).toFixed(2)} EUR.`;
  mailer
    .sendMail({ to: order.email, subject: `Invoice ${invoice.number}`, text })
    .catch((error) => console.error("invoice mail:", error.message));
  response.status(201).json(invoice);
});
app.get("/invoices", async (_request, response) => {
  response.json(await Invoice.findAll({ order: [["number", "DESC"]], limit: 100 }));
});
app.get("/invoices/:id", async (request, response) => {
  response.json(found(await Invoice.findByPk(rowId(request.params.id))));
});
serveExpress(app);
