// Runs any command of MongoDB that a test sends.
import { MongoClient } from "mongodb";

export function openCommands() {
  const client = new MongoClient("mongodb://db/app");
  const session = client.startSession();
  return {
    run: (command, database) => client.db(database).command(command),
    measure: (readings) =>
      client
        .db()
        .command({ insert: "readings", documents: readings.map((each) => ({ ...each, at: new Date(0) })) }),
    async compressed(command) {
      const other = new MongoClient("mongodb://db/app?compressors=zlib");
      await other.db().command(command);
      await other.close();
    },
    begin(command) {
      session.startTransaction();
      return client.db().command(command, { session });
    },
    commit: () => session.commitTransaction(),
  };
}
