import { defineSystem, mongodb, program } from "cache-sim/node";
import mongoose from "mongoose";
import { invariants, pooled, transferInput } from "./bank.ts";

mongoose.set({ autoCreate: false, autoIndex: false });
const Account = mongoose.model("account", new mongoose.Schema({ _id: Number, balance: Number }));
const Transfer = mongoose.model("transfer", new mongoose.Schema({ name: String, at: Date }));
const connected = pooled(() =>
  mongoose.connect("mongodb://db/bank?replicaSet=rs0&heartbeatFrequencyMS=1000"),
);
const add = (_id, balance, session) => Account.updateOne({ _id }, { $inc: { balance } }, { session });

async function begin() {
  const session = await (await connected()).startSession();
  session.startTransaction();
  return session;
}

export const system = defineSystem({
  machines: { db: mongodb({ replicaSet: "rs0", setup: program("./mongodb-seed.mjs") }) },
  operations: {
    transfer: {
      input: transferInput,
      run: async ({ input: { id, from, to } }) =>
        (await connected()).connection.transaction(async (session) => {
          await add(from, -1, session);
          await add(to, 1, session);
          await Transfer.updateOne({ name: id }, { $currentDate: { at: true } }, { session, upsert: true });
        }),
    },
    books: {
      weight: 0,
      async run() {
        await connected();
        const [{ total }] = await Account.aggregate().group({ _id: null, total: { $sum: "$balance" } });
        const rows = await Transfer.aggregate().addFields({
          random: { $rand: {} },
          _id: { $toString: "$_id" },
        });
        return { total, ids: rows.map(({ name }) => name), rows };
      },
    },
    engineTimes: {
      weight: 0,
      async run() {
        const { wiredTiger } = await (await connected()).connection.db.admin().serverStatus();
        const all = Object.values(wiredTiger).flatMap((group) => Object.entries(group));
        return Object.fromEntries(all.filter(([name]) => name.includes("(usecs)")));
      },
    },
    abandon: { weight: 0, run: async () => void (await add(3, -1, await begin())) },
    conflict: {
      weight: 0,
      async run() {
        const sessions = [await begin(), await begin()];
        const outcomes = await Promise.all(
          sessions.map((session) =>
            add(1, 1, session).then(
              () => "ok",
              ({ codeName }) => codeName,
            ),
          ),
        );
        await Promise.all(sessions.map((session) => session.abortTransaction()));
        return outcomes;
      },
    },
  },
  audit: "books",
  invariants,
});
