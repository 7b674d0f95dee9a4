/** Stores a document for each request. If the disk fails at the start, the service exits in order. */
import Datastore from "@seald-io/nedb";
import { answerWith } from "./requests.mjs";

const orders = new Datastore({ filename: "orders.db" });
try {
  await orders.loadDatabaseAsync();
} catch (error) {
  if (error.code === undefined && error.errorOnFsync === undefined) throw error;
  process.exit(1);
}

answerWith(() => orders.insertAsync({}));
