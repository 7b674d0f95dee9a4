import Fastify from "fastify";
import { createTransport } from "nodemailer";
import { found, refuse, rowId } from "../shared/errors.mjs";
import { first, pool, transaction } from "../shared/postgres.mjs";
import { repeat } from "../shared/repeat.mjs";
import { serveFastify } from "../shared/serve.mjs";

const mailer = createTransport(process.env.SMTP_URL, { from: "invitations@teams.example" });
const takes = (properties) => ({
  schema: { body: { type: "object", required: Object.keys(properties), properties } },
});
const name = { type: "string", minLength: 1, maxLength: 100 };
const email = { type: "string", format: "email", maxLength: 255 };

const loadTeam = async (db, id) => found(await first(db, "select * from teams where id = $1", [rowId(id)]));
const queueMail = (db, to, subject) =>
  db.query("insert into outbox (recipient, subject) values ($1, $2)", [to, subject]);

// A mail is leased, sent, and then marked. It goes out at least once, always with the same Message-ID.
const LEASE = `update outbox set attempts = attempts + 1, due_at = now() + interval '10 seconds'
  where id = (select id from outbox where sent_at is null and due_at <= now()
    order by due_at limit 1 for update skip locked)
  returning *`;

async function relay() {
  for (let mail = await first(pool, LEASE); mail; mail = await first(pool, LEASE)) {
    const { id, recipient, subject } = mail;
    await mailer.sendMail({ to: recipient, subject, text: subject, messageId: `<${id}@teams.example>` });
    await pool.query("update outbox set sent_at = now() where id = $1", [id]);
  }
}

const app = Fastify();
app.post("/teams", takes({ name }), async ({ body }, reply) => {
  const team = await first(pool, "insert into teams (name) values ($1) returning *", [body.name]);
  return reply.code(201).send(team);
});
app.get("/teams/:id", ({ params }) => loadTeam(pool, params.id));
app.post("/teams/:id/invitations", takes({ email }), async ({ params, body }, reply) => {
  const invitation = await transaction(async (db) => {
    const team = await loadTeam(db, params.id);
    const sql = "insert into invitations (team_id, email) values ($1, $2) on conflict do nothing returning *";
    const row = await first(db, sql, [team.id, body.email]);
    if (!row) throw refuse(409, "this address was invited already");
    await queueMail(db, row.email, `You are invited to ${team.name}`);
    return row;
  });
  return reply.code(201).send(invitation);
});
app.get("/teams/:id/invitations", async ({ params }) => {
  const sql = "select * from invitations where team_id = $1 order by id";
  return (await pool.query(sql, [rowId(params.id)])).rows;
});
app.post("/invitations/:id/revoke", ({ params }) =>
  transaction(async (db) => {
    const row = found(
      await first(db, "select * from invitations where id = $1 for update", [rowId(params.id)]),
    );
    if (row.status === "revoked") return row;
    await queueMail(db, row.email, "Your invitation was withdrawn");
    return first(db, "update invitations set status = 'revoked' where id = $1 returning *", [row.id]);
  }),
);
await serveFastify(app);
void repeat(1000, relay);
