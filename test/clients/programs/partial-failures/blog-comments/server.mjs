import Router from "@koa/router";
import Koa from "koa";
import mongoose from "mongoose";
import { createTransport } from "nodemailer";
import { z } from "zod";
import { found } from "../shared/errors.mjs";
import { repeat } from "../shared/repeat.mjs";
import { serveKoa } from "../shared/serve.mjs";
import { FIXED } from "../shared/settings.mjs";
import { untilUp } from "../shared/until-up.mjs";

const { Schema } = mongoose;
const Site = mongoose.model("Site", new Schema({ title: String, ownerEmail: String }));
const Comment = mongoose.model(
  "Comment",
  new Schema(
    {
      site: Schema.ObjectId,
      nickname: String,
      text: String,
      approved: { type: Boolean, default: false },
      notified: { type: Boolean, default: false },
    },
    { timestamps: { updatedAt: false } },
  ),
);
const NewSite = z.object({ title: z.string().min(1).max(100), ownerEmail: z.email() });
const NewComment = z.object({ nickname: z.string().min(1).max(50), text: z.string().min(1).max(2000) });
const mailer = createTransport(process.env.SMTP_URL, { from: "comments@blog.example" });

const idOf = ({ params }) => found(mongoose.isObjectIdOrHexString(params.id) && params.id);
const shownSite = ({ id, title, ownerEmail }) => ({ id, title, ownerEmail });
const shownComment = ({ id, nickname, text, approved, createdAt }) => ({
  id,
  nickname,
  text,
  approved,
  createdAt,
});
const log = (error) => console.error("notification:", error.message);

async function notifyOwner(site, comment) {
  await mailer.sendMail({
    to: site.ownerEmail,
    messageId: `<${comment.id}@blog.example>`,
    subject: `New comment on ${site.title}`,
    text: `${comment.nickname} wrote:\n\n${comment.text}`,
  });
  await Comment.updateOne({ _id: comment.id }, { notified: true });
}

async function notifyOverdue() {
  const overdue = await Comment.find({ notified: false, createdAt: { $lt: new Date(Date.now() - 15_000) } });
  for (const comment of overdue) await notifyOwner(await Site.findById(comment.site), comment).catch(log);
}

const router = new Router();
router.post("/sites", async (context) => {
  context.body = shownSite(await Site.create(NewSite.parse(context.request.body)));
  context.status = 201;
});
router.get("/sites/:id", async (context) => {
  context.body = shownSite(found(await Site.findById(idOf(context))));
});
router.post("/sites/:id/comments", async (context) => {
  const input = NewComment.parse(context.request.body);
  const site = found(await Site.findById(idOf(context)));
  const comment = await Comment.create({ ...input, site: site.id });
  // The visitor does not wait for the mail.
  const notification = notifyOwner(site, comment);
  if (FIXED) notification.catch(log);
  context.body = shownComment(comment);
  context.status = 201;
});
router.get("/sites/:id/comments", async (context) => {
  context.body = (await Comment.find({ site: idOf(context) }).sort("_id")).map(shownComment);
});
router.post("/comments/:id/approve", async (context) => {
  const comment = await Comment.findByIdAndUpdate(
    idOf(context),
    { approved: true },
    { returnDocument: "after" },
  );
  context.body = shownComment(found(comment));
});
router.delete("/comments/:id", async (context) => {
  found(await Comment.findByIdAndDelete(idOf(context)));
  context.status = 204;
});

const options = { journal: true, serverSelectionTimeoutMS: 4000, socketTimeoutMS: 5000 };
await untilUp(() => mongoose.connect(process.env.MONGO_URL, options));
serveKoa(new Koa(), router);
void repeat(5000, notifyOverdue);
