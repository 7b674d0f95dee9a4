import { promisify } from "node:util";
import { RedisStore } from "connect-redis";
import express from "express";
import session from "express-session";
import { createClient } from "redis";
import { z } from "zod";
import { refuse } from "../shared/errors.mjs";
import { hash, matches } from "../shared/passwords.mjs";
import { first, pool } from "../shared/postgres.mjs";
import { serveExpress } from "../shared/serve.mjs";
import { FIXED } from "../shared/settings.mjs";

const client = createClient({ url: process.env.REDIS_URL }).on("error", (error) =>
  console.error(error.message),
);
const store = new RedisStore({ client: await client.connect() });
const Credentials = z.object({ email: z.email(), password: z.string().min(8) });
const Bookmark = z.object({ title: z.string().min(1).max(200), url: z.url() });

async function requireUser(request, _response, next) {
  const { userId } = request.session;
  if (!userId) throw refuse(401, "log in first");
  if (FIXED) await pool.query("update users set last_seen_at = now() where id = $1", [userId]);
  else request.session.lastSeenAt = Date.now();
  next();
}

const app = express().use(express.json());
app.use(session({ store, secret: process.env.SESSION_SECRET, resave: false, saveUninitialized: false }));
app.post("/register", async (request, response) => {
  const { email, password } = Credentials.parse(request.body);
  const sql = "insert into users (email, password_hash) values ($1, $2) on conflict do nothing returning id";
  const user = await first(pool, sql, [email, await hash(password)]);
  if (!user) throw refuse(409, "this address has an account");
  response.status(201).json({ id: user.id, email });
});
app.post("/login", async (request, response) => {
  const { email, password } = Credentials.parse(request.body);
  const user = await first(pool, "select * from users where email = $1", [email]);
  if (!user || !(await matches(password, user.password_hash))) throw refuse(401, "wrong credentials");
  await promisify((done) => request.session.regenerate(done))();
  request.session.userId = user.id;
  await promisify((done) => request.session.save(done))();
  response.json({ id: user.id, email });
});
app.post("/logout", async (request, response) => {
  await promisify((done) => request.session.destroy(done))();
  response.clearCookie("connect.sid").status(204).end();
});
app.get("/bookmarks", requireUser, async (request, response) => {
  const sql = "select * from bookmarks where user_id = $1 order by id";
  response.json((await pool.query(sql, [request.session.userId])).rows);
});
app.post("/bookmarks", requireUser, async (request, response) => {
  const { title, url } = Bookmark.parse(request.body);
  const sql = "insert into bookmarks (user_id, title, url) values ($1, $2, $3) returning *";
  response.status(201).json(await first(pool, sql, [request.session.userId, title, url]));
});
serveExpress(app);
