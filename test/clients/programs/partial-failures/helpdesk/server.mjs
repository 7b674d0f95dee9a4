import Router from "@koa/router";
import createKnex from "knex";
import Koa from "koa";
import { z } from "zod";
import { found, rowId } from "../shared/errors.mjs";
import { serveKoa } from "../shared/serve.mjs";
import { FIXED } from "../shared/settings.mjs";

const db = createKnex({ client: "pg", connection: process.env.DATABASE_URL, acquireConnectionTimeout: 5000 });
const Priority = z.enum(["low", "normal", "urgent"]);
const NewTicket = z.object({
  subject: z.string().min(1).max(200),
  requester: z.email(),
  priority: Priority.default("normal"),
});
const Triage = z.object({ status: z.enum(["open", "answered", "closed"]), priority: Priority.optional() });
const NewReply = z.object({ author: z.email(), body: z.string().min(1).max(5000) });

async function inTransaction(work) {
  if (FIXED) return db.transaction(work);
  const trx = await db.transaction();
  try {
    const result = await work(trx);
    await trx.commit();
    return result;
  } catch (error) {
    await trx.rollback();
    throw error;
  }
}

const router = new Router();
router.post("/tickets", async (context) => {
  [context.body] = await db("tickets").insert(NewTicket.parse(context.request.body)).returning("*");
  context.status = 201;
});
router.get("/tickets", async (context) => {
  context.body = await db("tickets").orderBy("id", "desc").limit(100);
});
router.get("/tickets/:id", async (context) => {
  context.body = found(await db("tickets").where("id", rowId(context.params.id)).first());
});
router.patch("/tickets/:id", async (context) => {
  const change = Triage.parse(context.request.body);
  const [ticket] = await db("tickets").where("id", rowId(context.params.id)).update(change).returning("*");
  context.body = found(ticket);
});
router.delete("/tickets/:id", async (context) => {
  found(await db("tickets").where("id", rowId(context.params.id)).delete());
  context.status = 204;
});
router.post("/tickets/:id/replies", async (context) => {
  const id = rowId(context.params.id);
  const input = NewReply.parse(context.request.body);
  context.body = await inTransaction(async (trx) => {
    const ticket = found(await trx("tickets").where({ id }).forUpdate().first());
    const [reply] = await trx("replies")
      .insert({ ...input, ticket_id: id })
      .returning("*");
    const status = input.author === ticket.requester ? "open" : "answered";
    await trx("tickets")
      .where({ id })
      .update({ status, reply_count: ticket.reply_count + 1 });
    return reply;
  });
  context.status = 201;
});
router.get("/tickets/:id/replies", async (context) => {
  context.body = await db("replies").where("ticket_id", rowId(context.params.id)).orderBy("id");
});
serveKoa(new Koa(), router);
