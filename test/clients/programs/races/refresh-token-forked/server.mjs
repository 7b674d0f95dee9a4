import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { getRequestListener } from "@hono/node-server";
import Database from "better-sqlite3";
import { Hono } from "hono";
import { jwt, sign } from "hono/jwt";
import { z } from "zod";
import { found, refuse } from "../shared/errors.mjs";
import { hash, matches } from "../shared/passwords.mjs";
import { answerHonoError, serve } from "../shared/serve.mjs";
import { FIXED } from "../shared/settings.mjs";

const { JWT_SECRET } = process.env;
const db = new Database("auth.db");
db.exec("pragma journal_mode = wal; pragma synchronous = full");
db.exec(readFileSync(new URL("schema.sql", import.meta.url), "utf8"));
const Credentials = z.object({ email: z.email(), password: z.string().min(8) });

// A refresh token is "id.secret". Only a hash of the secret is stored.
async function issueTokens(userId, replacedId) {
  const [id, secret] = [randomUUID(), randomUUID()];
  const secretHash = await hash(secret);
  const accessToken = await sign({ sub: userId, exp: Math.floor(Date.now() / 1000) + 900 }, JWT_SECRET);
  const revoke = `update refresh_tokens set revoked_at = current_timestamp where id = ?`;
  db.transaction(() => {
    if (replacedId) {
      const { changes } = db.prepare(FIXED ? `${revoke} and revoked_at is null` : revoke).run(replacedId);
      if (changes === 0) throw refuse(401, "invalid refresh token");
    }
    const insert = "insert into refresh_tokens (id, user_id, secret_hash) values (?, ?, ?)";
    db.prepare(insert).run(id, userId, secretHash);
  })();
  return { accessToken, refreshToken: `${id}.${secret}` };
}

const app = new Hono().onError(answerHonoError);
app.post("/auth/register", async (c) => {
  const { email, password } = Credentials.parse(await c.req.json());
  const sql = "insert into users (email, password_hash) values (?, ?) on conflict do nothing returning id";
  const user = db.prepare(sql).get(email, await hash(password));
  if (!user) throw refuse(409, "this address has an account");
  return c.json({ id: user.id, email }, 201);
});
app.post("/auth/login", async (c) => {
  const { email, password } = Credentials.parse(await c.req.json());
  const user = db.prepare("select * from users where email = ?").get(email);
  if (!user || !(await matches(password, user.password_hash))) throw refuse(401, "wrong credentials");
  return c.json(await issueTokens(user.id));
});
app.post("/auth/refresh", async (c) => {
  const { refreshToken } = z.object({ refreshToken: z.string().min(1) }).parse(await c.req.json());
  const [id, secret = ""] = refreshToken.split(".");
  const sql = "select * from refresh_tokens where id = ? and revoked_at is null and expires_at > datetime()";
  const token = db.prepare(sql).get(id);
  if (!token || !(await matches(secret, token.secret_hash))) throw refuse(401, "invalid refresh token");
  return c.json(await issueTokens(token.user_id, token.id));
});
app.get("/me", jwt({ secret: JWT_SECRET, alg: "HS256" }), (c) => {
  const sql = "select id, email, created_at from users where id = ?";
  return c.json(found(db.prepare(sql).get(c.get("jwtPayload").sub)));
});
serve(getRequestListener(app.fetch));
