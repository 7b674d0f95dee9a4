import { randomUUID } from "node:crypto";
import Fastify from "fastify";
import { MongoClient } from "mongodb";
import { refuse } from "../shared/errors.mjs";
import { hash, matches } from "../shared/passwords.mjs";
import { serveFastify } from "../shared/serve.mjs";
import { FIXED } from "../shared/settings.mjs";
import { untilUp } from "../shared/until-up.mjs";

const options = { journal: true, serverSelectionTimeoutMS: 4000, socketTimeoutMS: 5000 };
const db = (await untilUp(() => MongoClient.connect(process.env.MONGO_URL, options))).db();
const users = db.collection("users");
const sessions = db.collection("sessions");
await untilUp(() => users.createIndex({ email: 1 }, { unique: FIXED }));

const name = { type: "string", minLength: 1, maxLength: 100 };
const credentials = {
  email: { type: "string", format: "email" },
  password: { type: "string", minLength: 8 },
};
const takes = (properties) => ({
  schema: { body: { type: "object", required: Object.keys(properties), properties } },
});
const profile = (user) => ({ id: user._id, name: user.name, email: user.email, createdAt: user.createdAt });

async function userIdOf(request) {
  const token = request.headers.authorization?.replace("Bearer ", "");
  const session = token && (await sessions.findOne({ token, expiresAt: { $gt: new Date() } }));
  if (!session) throw refuse(401, "sign in first");
  return session.userId;
}

const app = Fastify();
app.post("/api/auth/sign-up", takes({ name, ...credentials }), async ({ body }, reply) => {
  const email = body.email.toLowerCase();
  if (await users.findOne({ email })) throw refuse(409, "this address has an account");
  const user = { name: body.name, email, passwordHash: await hash(body.password), createdAt: new Date() };
  await users.insertOne(user).catch((error) => {
    throw error.code === 11_000 ? refuse(409, "this address has an account") : error;
  });
  return reply.code(201).send(profile(user));
});
app.post("/api/auth/sign-in", takes(credentials), async ({ body, ip }) => {
  const user = await users.findOne({ email: body.email.toLowerCase() });
  if (!user || !(await matches(body.password, user.passwordHash))) throw refuse(401, "wrong credentials");
  const token = randomUUID();
  await sessions.insertOne({ token, userId: user._id, ip, expiresAt: new Date(Date.now() + 86_400_000) });
  return { token, user: profile(user) };
});
app.get("/api/me", async (request) => profile(await users.findOne({ _id: await userIdOf(request) })));
app.patch("/api/me", takes({ name }), async (request) => {
  const _id = await userIdOf(request);
  const change = { $set: { name: request.body.name, updatedAt: new Date() } };
  return profile(await users.findOneAndUpdate({ _id }, change, { returnDocument: "after" }));
});
await serveFastify(app);
