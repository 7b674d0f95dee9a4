import { Decimal128, Double, Long, MongoClient, ObjectId } from "mongodb";
import { mongodb, systemOf } from "../../../fixtures/effects/system.mjs";

export const system = systemOf(import.meta.url, mongodb({ replicaSet: "rs" }), async () => {
  const client = new MongoClient("mongodb://db/shop");
  const [items, kinds] = ["items", "kinds"].map((name) => client.db().collection(name));
  if ((await kinds.countDocuments()) === 0) {
    await kinds.createIndex({ rank: 1 }, { unique: true });
    const values = {
      big: Long.fromString("9007199254740993"),
      whole: new Double(2),
      price: new Decimal128("1.50"),
      at: new Date(0),
    };
    await kinds.insertMany([
      { _id: new ObjectId("0123456789abcdef01234567"), rank: 1, ...values },
      { _id: "b", rank: 2 },
    ]);
  }
  const dumpOf = async (collection) =>
    (await collection.find({}, { raw: true }).toArray()).map((bytes) => bytes.toString("hex")).sort();
  return {
    insert: async (name) =>
      (await items.insertOne({ _id: (await items.countDocuments()) + 1, name })).insertedId,
    update: (_id, name) => items.updateOne({ _id }, { $set: { name } }),
    remove: (_id) => items.deleteOne({ _id }),
    dump: () => Promise.all([items, kinds].map(dumpOf)),
    async churn() {
      for (const [from, rank] of [
        [1, 0],
        [2, 1],
        [0, 2],
      ])
        await kinds.updateOne({ rank: from }, { $set: { rank } });
    },
    async hold(_id) {
      const session = client.startSession();
      session.startTransaction();
      await items.updateOne({ _id }, { $set: { name: "held" } }, { session });
    },
  };
});
