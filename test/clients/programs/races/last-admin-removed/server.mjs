import Fastify from "fastify";
import { Kysely, MysqlDialect } from "kysely";
import { createPool } from "mysql2";
import { found, refuse, rowId } from "../shared/errors.mjs";
import { serveFastify } from "../shared/serve.mjs";
import { FIXED } from "../shared/settings.mjs";

const db = new Kysely({ dialect: new MysqlDialect({ pool: createPool(process.env.DATABASE_URL) }) });
const email = { type: "string", format: "email", maxLength: 255 };
const role = { type: "string", enum: ["admin", "member"] };
const name = { type: "string", minLength: 1, maxLength: 100 };
const takes = (properties) => ({
  schema: { body: { type: "object", required: Object.keys(properties), properties } },
});
const membersOf = (from, id) => from.selectFrom("members").selectAll().where("org_id", "=", id).execute();

async function insert(trx, table, row) {
  const { insertId } = await trx.insertInto(table).values(row).executeTakeFirst();
  return { id: Number(insertId), ...row };
}

function inOrg(params, work) {
  return db.transaction().execute(async (trx) => {
    const query = trx.selectFrom("orgs").select("id").where("id", "=", rowId(params.orgId));
    return work(trx, found(await (FIXED ? query.forUpdate() : query).executeTakeFirst()).id);
  });
}

const app = Fastify();
app.post("/orgs", takes({ name, ownerEmail: email }), async ({ body }, reply) => {
  const org = await db.transaction().execute(async (trx) => {
    const created = await insert(trx, "orgs", { name: body.name });
    await insert(trx, "members", { org_id: created.id, email: body.ownerEmail, role: "admin" });
    return created;
  });
  return reply.code(201).send(org);
});
app.get("/orgs/:orgId/members", ({ params }) => membersOf(db, rowId(params.orgId)));
app.post("/orgs/:orgId/members", takes({ email, role }), async ({ params, body }, reply) => {
  const member = await inOrg(params, async (trx, org_id) => {
    await insert(trx, "audit_log", { org_id, action: "member.added", email: body.email });
    return insert(trx, "members", { org_id, email: body.email, role: body.role }).catch((error) => {
      throw error.code === "ER_DUP_ENTRY" ? refuse(409, "already a member") : error;
    });
  });
  return reply.code(201).send(member);
});
app.delete("/orgs/:orgId/members/:memberId", async ({ params }, reply) => {
  await inOrg(params, async (trx, org_id) => {
    const members = await membersOf(trx, org_id);
    const member = found(members.find(({ id }) => id === rowId(params.memberId)));
    if (!members.some((other) => other !== member && other.role === "admin")) {
      throw refuse(409, "an organization needs an admin");
    }
    const { numDeletedRows } = await trx.deleteFrom("members").where("id", "=", member.id).executeTakeFirst();
    found(numDeletedRows);
    await insert(trx, "audit_log", { org_id, action: "member.removed", email: member.email });
  });
  return reply.code(204).send();
});
await serveFastify(app);
