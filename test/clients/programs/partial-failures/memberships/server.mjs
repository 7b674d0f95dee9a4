import { createHmac, timingSafeEqual } from "node:crypto";
import { getRequestListener } from "@hono/node-server";
import { Hono } from "hono";
import mongoose from "mongoose";
import { z } from "zod";
import { found, refuse } from "../shared/errors.mjs";
import { answerHonoError, serve } from "../shared/serve.mjs";
import { FIXED } from "../shared/settings.mjs";
import { untilUp } from "../shared/until-up.mjs";

const Member = mongoose.model("Member", new mongoose.Schema({ name: String, email: String }));
const Subscription = mongoose.model(
  "Subscription",
  new mongoose.Schema({
    _id: String,
    email: String,
    plan: String,
    status: String,
    eventAt: Number,
    eventId: String,
  }),
);
const MemberInput = z.object({ name: z.string().min(1).max(100), email: z.email() });
const BillingEvent = z.object({
  id: z.string().min(1),
  type: z.enum(["subscription.created", "subscription.updated"]),
  created: z.int().positive(),
  data: z.object({
    id: z.string().min(1),
    email: z.email(),
    plan: z.enum(["monthly", "yearly"]),
    status: z.enum(["incomplete", "active", "past_due", "canceled"]),
  }),
});

const memberId = (c) => found(mongoose.isObjectIdOrHexString(c.req.param("id")) && c.req.param("id"));
const shownMember = ({ id, name, email }) => ({ id, name, email });
const shownSubscription = ({ id, email, plan, status }) => ({ id, email, plan, status });

async function verify(c) {
  const secret = process.env.BILLING_WEBHOOK_SECRET;
  if (!secret) return;
  const expected = createHmac("sha256", secret)
    .update(await c.req.text())
    .digest();
  const given = Buffer.from(c.req.header("billing-signature") ?? "", "hex");
  if (given.length !== expected.length || !timingSafeEqual(given, expected))
    throw refuse(401, "bad signature");
}

async function applyEvent({ id: eventId, created: eventAt, data: { id: _id, ...state } }) {
  if (!FIXED) return Subscription.updateOne({ _id }, state, { upsert: true });
  const fields = { ...state, eventAt, eventId };
  await Subscription.updateOne({ _id }, { $setOnInsert: fields }, { upsert: true });
  const older = [{ eventAt: { $lt: eventAt } }, { eventAt, eventId: { $lt: eventId } }];
  return Subscription.updateOne({ _id, $or: older }, fields);
}

const app = new Hono().onError(answerHonoError);
app.post("/members", async (c) =>
  c.json(shownMember(await Member.create(MemberInput.parse(await c.req.json()))), 201),
);
app.get("/members", async (c) => c.json((await Member.find().sort("_id").limit(100)).map(shownMember)));
app.get("/members/:id", async (c) => {
  const member = found(await Member.findById(memberId(c)));
  const isPaying = Boolean(await Subscription.exists({ email: member.email, status: "active" }));
  return c.json({ ...shownMember(member), isPaying });
});
app.put("/members/:id", async (c) => {
  const fields = MemberInput.parse(await c.req.json());
  return c.json(
    shownMember(found(await Member.findByIdAndUpdate(memberId(c), fields, { returnDocument: "after" }))),
  );
});
app.delete("/members/:id", async (c) => {
  found(await Member.findByIdAndDelete(memberId(c)));
  return c.body(null, 204);
});
app.get("/subscriptions", async (c) =>
  c.json((await Subscription.find().sort("_id")).map(shownSubscription)),
);
app.post("/webhooks/billing", async (c) => {
  await verify(c);
  await applyEvent(BillingEvent.parse(await c.req.json()));
  return c.json({ received: true });
});

const options = { journal: true, serverSelectionTimeoutMS: 4000, socketTimeoutMS: 5000 };
await untilUp(() => mongoose.connect(process.env.MONGO_URL, options));
serve(getRequestListener(app.fetch));
