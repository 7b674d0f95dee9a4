import { createHash } from "node:crypto";
import Router from "@koa/router";
import { Redis } from "ioredis";
import Koa from "koa";
import { z } from "zod";
import { found, rowId } from "../shared/errors.mjs";
import { first, pool, query } from "../shared/mysql.mjs";
import { serveKoa } from "../shared/serve.mjs";

const PageInput = z.object({ title: z.string().min(1).max(200), body: z.string().min(1).max(10_000) });
const ignore = (error) => console.warn("ignored:", error.message);
const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 500, maxRetriesPerRequest: 1 }).on(
  "error",
  ignore,
);

// The key is a hash of the text, so an entry may be missing but is never stale.
const keyOf = (body) => `html:${createHash("sha256").update(body).digest("hex")}`;

async function render(body) {
  const escaped = body.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
  const html = escaped
    .split(/\n{2,}/)
    .map((paragraph) => `<p>${paragraph}</p>`)
    .join("\n");
  await redis.set(keyOf(body), html, "EX", 3600).catch(ignore);
  return html;
}

// For the operators' dashboards. No edit fails because of them.
async function track(action, pageId) {
  await query(pool, "insert into activity_log (action, page_id) values (?, ?)", [action, pageId]).catch(
    ignore,
  );
  fetch(`${process.env.ANALYTICS_URL}/v1/track`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ event: action, properties: { pageId } }),
    signal: AbortSignal.timeout(2000),
  })
    .then((response) => response.arrayBuffer())
    .catch(ignore);
}

const router = new Router();
router.post("/pages", async (context) => {
  const { title, body } = PageInput.parse(context.request.body);
  const { insertId: id } = await query(pool, "insert into pages (title, body) values (?, ?)", [title, body]);
  await track("page_created", id);
  context.body = { id, title, body, html: await render(body) };
  context.status = 201;
});
router.get("/pages", async (context) => {
  context.body = await query(pool, "select id, title from pages order by id");
});
router.get("/pages/:id", async (context) => {
  const page = found(await first(pool, "select * from pages where id = ?", [rowId(context.params.id)]));
  const html = (await redis.get(keyOf(page.body)).catch(ignore)) ?? (await render(page.body));
  context.body = { ...page, html };
});
router.put("/pages/:id", async (context) => {
  const id = rowId(context.params.id);
  const { title, body } = PageInput.parse(context.request.body);
  found(
    (await query(pool, "update pages set title = ?, body = ? where id = ?", [title, body, id])).affectedRows,
  );
  await track("page_edited", id);
  context.body = { id, title, body, html: await render(body) };
});
router.delete("/pages/:id", async (context) => {
  const id = rowId(context.params.id);
  found((await query(pool, "delete from pages where id = ?", [id])).affectedRows);
  await track("page_deleted", id);
  context.status = 204;
});
serveKoa(new Koa(), router);
