import { randomBytes } from "node:crypto";
import { json } from "node:stream/consumers";
import Router from "@koa/router";
import createKnex from "knex";
import Koa from "koa";
import { z } from "zod";
import { describe, found, rowId } from "../shared/errors.mjs";
import { serve } from "../shared/serve.mjs";
import { FIXED } from "../shared/settings.mjs";

const db = createKnex({ client: "pg", connection: process.env.DATABASE_URL, acquireConnectionTimeout: 5000 });
const NewLink = z.object({ longUrl: z.url(), tags: z.array(z.string().min(1).max(50)).max(10).default([]) });
const tagNames = db.raw(
  "array(select name from link_tags join tags on tags.id = tag_id where link_id = links.id order by 1) as tags",
);

async function findOrCreateTag(trx, name) {
  const existing = await trx("tags").where({ name }).first();
  if (existing) return existing;
  const insert = trx("tags").insert({ name }).returning("*");
  const [tag] = await (FIXED ? insert.onConflict("name").merge() : insert);
  return tag;
}

const router = new Router();
router.post("/links", async (context) => {
  const { longUrl, tags } = NewLink.parse(context.request.body);
  const names = [...new Set(tags.map((tag) => tag.toLowerCase()))].sort();
  context.body = await db.transaction(async (trx) => {
    const [link] = await trx("links").insert(
      { code: randomBytes(6).toString("hex"), long_url: longUrl },
      "*",
    );
    for (const name of names) {
      const tag = await findOrCreateTag(trx, name);
      await trx("link_tags").insert({ link_id: link.id, tag_id: tag.id });
    }
    return { ...link, tags: names };
  });
  context.status = 201;
});
router.get("/links/:id", async (context) => {
  context.body = found(await db("links").where("id", rowId(context.params.id)).first("*", tagNames));
});
router.delete("/links/:id", async (context) => {
  found(await db("links").where("id", rowId(context.params.id)).delete());
  context.status = 204;
});
router.get("/tags", async (context) => {
  context.body = await db("tags").orderBy("name").pluck("name");
});

const app = new Koa();
app.use(async (context, next) => {
  try {
    if (context.is("json")) context.request.body = await json(context.req).catch(() => context.throw(400));
    await next();
  } catch (error) {
    [context.status, context.body] = describe(error);
  }
});
serve(app.use(router.routes()).callback());
