import Fastify from "fastify";
import { found, rowId } from "../shared/errors.mjs";
import { first, pool, query } from "../shared/mysql.mjs";
import { serveFastify } from "../shared/serve.mjs";
import { enqueue, log } from "./queue.mjs";

const object = (properties) => ({ type: "object", required: Object.keys(properties), properties });
const takes = (properties) => ({ schema: { body: object(properties) } });
const name = { type: "string", minLength: 1, maxLength: 100 };
const email = { type: "string", format: "email", maxLength: 255 };
const contacts = { type: "array", minItems: 1, maxItems: 1000, items: object({ name, email }) };

const loadList = async (id) => found(await first(pool, "select * from lists where id = ?", [rowId(id)]));

const app = Fastify();
app.post("/lists", takes({ name }), async ({ body }, reply) => {
  const { insertId } = await query(pool, "insert into lists (name) values (?)", [body.name]);
  return reply.code(201).send({ id: insertId, name: body.name });
});
app.get("/lists", () => query(pool, "select * from lists order by id"));
app.get("/lists/:id", ({ params }) => loadList(params.id));
app.put("/lists/:id", takes({ name }), async ({ params, body }) => {
  const { id } = await loadList(params.id);
  await query(pool, "update lists set name = ? where id = ?", [body.name, id]);
  return { id, name: body.name };
});
app.get("/lists/:id/contacts", async ({ params }) => {
  const { id } = await loadList(params.id);
  return query(pool, "select id, name, email from contacts where list_id = ? order by id", [id]);
});
app.post("/lists/:id/imports", takes({ contacts }), async ({ params, body }, reply) => {
  const { id } = await loadList(params.id);
  const sql = "insert into imports (list_id, contacts) values (?, ?)";
  const { insertId } = await query(pool, sql, [id, JSON.stringify(body.contacts)]);
  await enqueue(insertId).catch(log); // the worker also looks for overdue imports
  return reply.code(202).send({ id: insertId, status: "queued" });
});
app.get("/imports/:id", async ({ params }) =>
  found(await first(pool, "select id, list_id, status from imports where id = ?", [rowId(params.id)])),
);
await serveFastify(app);
