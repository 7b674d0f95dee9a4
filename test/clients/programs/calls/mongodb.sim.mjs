import { defineSystem, mongodb } from "cache-sim/node";
import { MongoClient } from "mongodb";

async function run() {
  const client = await MongoClient.connect("mongodb://db/app?replicaSet=rs0&compressors=zlib");
  const users = client.db().collection("users");
  await users.insertOne({ _id: 1, password: "s3cr3t-row" });
  await users.insertOne({ _id: 1 }).catch(() => {});
  const rename = (session) => users.updateOne({ _id: 1 }, { $set: { name: "ann" } }, { session });
  await client.startSession().withTransaction(rename);
  await users.find({ name: "ann" }).toArray();
}

export const system = defineSystem({
  machines: { db: mongodb({ replicaSet: "rs0" }) },
  operations: { mongodb: { run } },
});
