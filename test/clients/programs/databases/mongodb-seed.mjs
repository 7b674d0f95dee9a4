import { MongoClient } from "mongodb";

const client = new MongoClient("mongodb://db/bank");
await client
  .db()
  .collection("accounts")
  .insertMany([1, 2, 3].map((_id) => ({ _id, balance: 0 })));
await client.db().createCollection("transfers");
await client.close();
