import { getRequestListener } from "@hono/node-server";
import { Hono } from "hono";
import mongoose from "mongoose";
import { z } from "zod";
import { found, refuse } from "../shared/errors.mjs";
import { answerHonoError, serve } from "../shared/serve.mjs";
import { FIXED } from "../shared/settings.mjs";
import { untilUp } from "../shared/until-up.mjs";

const fields = {
  title: String,
  url: String,
  author: String,
  upvoters: [String],
  score: { type: Number, default: 0 },
};
const Post = mongoose.model("Post", new mongoose.Schema(fields, { timestamps: true }));
const NewPost = z.object({ title: z.string().min(1).max(200), url: z.url(), author: z.string().min(1) });
const Vote = z.object({ username: z.string().min(1).max(50) });

const load = async (id) => found(mongoose.isObjectIdOrHexString(id) && (await Post.findById(id)));
const shown = ({ id, title, url, author, score, createdAt }) => ({
  id,
  title,
  url,
  author,
  score,
  createdAt,
});

async function update(post, condition, change) {
  const filter = FIXED ? { _id: post._id, ...condition } : { _id: post._id };
  return Post.findOneAndUpdate(filter, change, { returnDocument: "after" });
}

const app = new Hono().onError(answerHonoError);
app.post("/posts", async (c) => c.json(shown(await Post.create(NewPost.parse(await c.req.json()))), 201));
app.get("/posts", async (c) => c.json((await Post.find().sort({ score: -1, _id: 1 }).limit(50)).map(shown)));
app.get("/posts/:id", async (c) => c.json(shown(await load(c.req.param("id")))));
app.post("/posts/:id/upvote", async (c) => {
  const { username } = Vote.parse(await c.req.json());
  const post = await load(c.req.param("id"));
  if (post.upvoters.includes(username)) throw refuse(409, "you have voted for this post");
  const change = { $addToSet: { upvoters: username }, $inc: { score: 1 } };
  const updated = await update(post, { upvoters: { $ne: username } }, change);
  if (!updated) throw refuse(409, "you have voted for this post");
  return c.json(shown(updated));
});
app.post("/posts/:id/cancel-upvote", async (c) => {
  const { username } = Vote.parse(await c.req.json());
  const post = await load(c.req.param("id"));
  if (!post.upvoters.includes(username)) throw refuse(409, "you have not voted for this post");
  const change = { $pull: { upvoters: username }, $inc: { score: -1 } };
  const updated = await update(post, { upvoters: username }, change);
  if (!updated) throw refuse(409, "you have not voted for this post");
  return c.json(shown(updated));
});

const options = { journal: true, serverSelectionTimeoutMS: 4000, socketTimeoutMS: 5000 };
await untilUp(() => mongoose.connect(process.env.MONGO_URL, options));
serve(getRequestListener(app.fetch));
