import { randomUUID } from "node:crypto";
import express from "express";
import { DataTypes, Op, Sequelize } from "sequelize";
import { z } from "zod";
import { found, rowId } from "../shared/errors.mjs";
import { provider } from "../shared/payments.mjs";
import { repeat } from "../shared/repeat.mjs";
import { serveExpress } from "../shared/serve.mjs";
import { FIXED } from "../shared/settings.mjs";

const { INTEGER, STRING } = DataTypes;
const db = new Sequelize(process.env.DATABASE_URL, { logging: false, pool: { acquire: 5000 } });
const Product = db.define("product", { title: STRING, priceCents: INTEGER });
const Order = db.define("order", {
  reference: STRING,
  productId: INTEGER,
  quantity: INTEGER,
  totalCents: INTEGER,
  email: STRING,
  paymentMethod: STRING,
  chargeId: STRING,
  status: STRING,
});
const ProductInput = z.object({
  title: z.string().min(1).max(200),
  priceCents: z.int().positive().max(1_000_000),
});
const NewOrder = z.object({
  quantity: z.int().min(1).max(100),
  email: z.email().max(255),
  paymentMethod: z.string().min(1).max(255),
});

const shown = ({ id, reference, productId, quantity, totalCents, email, status }) => ({
  id,
  reference,
  productId,
  quantity,
  totalCents,
  email,
  status,
});

function charge({ reference, totalCents, paymentMethod, email }) {
  const body = { amount: totalCents, currency: "eur", source: paymentMethod, receipt_email: email };
  return provider("charges", body, reference);
}

async function chargeThenStore(fields) {
  const { id } = await charge(fields);
  return Order.create({ ...fields, chargeId: id, status: "paid" });
}

async function storeThenCharge(fields) {
  return collect(await Order.create({ ...fields, status: "pending" }));
}

async function collect(order) {
  try {
    const { id } = await charge(order);
    return await order.update({ chargeId: id, status: "paid" });
  } catch (error) {
    if (error.status === 402) await order.update({ status: "declined" });
    throw error;
  }
}

async function collectPending() {
  const where = { status: "pending", createdAt: { [Op.lt]: new Date(Date.now() - 10_000) } };
  for (const order of await Order.findAll({ where })) {
    await collect(order).catch((error) => console.error(`order ${order.id}:`, error.message));
  }
}

const app = express().use(express.json());
app.post("/products", async (request, response) => {
  response.status(201).json(await Product.create(ProductInput.parse(request.body)));
});
app.get("/products", async (_request, response) => {
  response.json(await Product.findAll({ order: ["id"] }));
});
app.get("/products/:id", async (request, response) => {
  response.json(found(await Product.findByPk(rowId(request.params.id))));
});
app.put("/products/:id", async (request, response) => {
  const id = rowId(request.params.id);
  const fields = ProductInput.parse(request.body);
  found(await Product.findByPk(id));
  await Product.update(fields, { where: { id } });
  response.json({ id, ...fields });
});
app.post("/products/:id/orders", async (request, response) => {
  const input = NewOrder.parse(request.body);
  const product = found(await Product.findByPk(rowId(request.params.id)));
  const totalCents = product.priceCents * input.quantity;
  const fields = { ...input, reference: randomUUID(), productId: product.id, totalCents };
  response.status(201).json(shown(await (FIXED ? storeThenCharge : chargeThenStore)(fields)));
});
app.get("/orders", async (_request, response) => {
  response.json((await Order.findAll({ order: [["id", "DESC"]], limit: 100 })).map(shown));
});
app.get("/orders/:id", async (request, response) => {
  response.json(shown(found(await Order.findByPk(rowId(request.params.id)))));
});
serveExpress(app);
if (FIXED) void repeat(5000, collectPending);
