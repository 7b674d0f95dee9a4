/** Reports and undoes data changes in MongoDB. */
import type { Document } from "bson";
import type { ServerAccess } from "../../backends/store-access.ts";
import { batchesOf } from "../../stores/keyed-rows.ts";
import { type Store, undoSteps } from "../../stores/store.ts";
import { surplus } from "../../stores/stored-state.ts";
import { ANY_MEMBER } from "./client.ts";
import { documentOf, idOf, MongodbCollections, partsOf } from "./collections.ts";
import { noWrites } from "./writes.ts";

/** The collections that the server fills by itself. */
const SYSTEM_COLLECTION =
  /^(?:[^.]+\.system\.(?!js$).+|local\.(?:startup_log|oplog\.rs|replset\..+)|config\.(?:transactions|image_collection|clusterParameters))$/;
/**
 * Options for undo writes. They time out at once, because a write blocks on open transactions that touched
 * its document.
 */
const WRITE = { maxTimeMS: 1, bypassDocumentValidation: true };
const DUPLICATE_KEY = 11_000;

export function openMongodb(access: ServerAccess): Store {
  const collections = new MongodbCollections(access);
  const { snapshot } = collections;

  /**
   * Undoes changes to a time-series collection by rewriting it, since its documents cannot be replaced and
   * may lack unique ids.
   */
  function undoMeasurements(table: string, { added, removed }: { added: string[]; removed: string[] }): void {
    const [database, collection] = partsOf(table);
    const wanted = [...surplus(collections.findMeasurements(database, collection), added), ...removed];
    collections.run(database, { delete: collection, deletes: [{ q: {}, limit: 0 }] });
    for (const batch of batchesOf(wanted))
      collections.run(database, { insert: collection, documents: batch.map(documentOf) });
  }

  return {
    version: () => access.trafficCount(),
    ...snapshot.readers(() => collections.update()),
    uncaptured() {
      collections.update();
      return collections.listDatabases().flatMap((database) =>
        collections.collectionsIn(database, { nameOnly: true }).flatMap(({ name, type }) => {
          const table = `${database}.${name}`;
          if (type === "view" || snapshot.places.has(table) || SYSTEM_COLLECTION.test(table)) return [];
          return collections.run(database, { count: name, ...ANY_MEMBER })?.["n"] === 0
            ? []
            : `collection ${table}`;
        }),
      );
    },
    undo(changes) {
      for (const [table, step] of undoSteps(changes)) {
        if (collections.timeSeries.has(table)) {
          undoMeasurements(table, step);
          continue;
        }
        const [database, collection] = partsOf(table);
        const [added, removed] = [step.added.map(documentOf), step.removed.map(documentOf)];
        const writes = collections.tracked.get(table)?.writes ?? noWrites();
        for (const { _id } of [...added, ...removed]) writes.ids.push(_id);
        // Restored documents may be stored after newly added ones, so count them among the last documents to
        // reread.
        if (writes.appendedCount > 0) writes.appendedCount += removed.length;
        const remove = (documents: readonly Document[]): unknown => {
          const deletes = [{ q: { _id: { $in: documents.map(({ _id }) => _id) } }, limit: 0 }];
          return (
            documents.length > 0 && collections.run(database, { delete: collection, deletes, maxTimeMS: 1 })
          );
        };
        const restored = new Set(removed.map(idOf));
        remove(added.filter((document) => !restored.has(idOf(document))));
        if (removed.length === 0) continue;
        // Update in place, to keep each document's position in unsorted results. That fails if two have
        // swapped a unique value.
        const updates = removed.map((u) => ({ q: { _id: u["_id"] }, u, upsert: true }));
        if (collections.run(database, { update: collection, updates, ...WRITE }, DUPLICATE_KEY) !== null)
          continue;
        remove(removed);
        collections.run(database, { insert: collection, documents: removed, ...WRITE });
      }
    },
    load(tablesOf, recorded) {
      const wanted = tablesOf("mongodb");
      const present = [...snapshot.places.keys()].map(partsOf);
      // The recorded tests may have used a different database name than the program, so also find databases
      // by collection name.
      const own = present.flatMap(([database, name]) => (wanted.has(name) ? database : []));
      for (const database of new Set([recorded, ...own])) {
        const names = new Set([
          ...wanted.keys(),
          ...present.flatMap(([its, name]) => (its === database ? name : [])),
        ]);
        const rowsOf = (name: string): string[] =>
          (wanted.get(name) ?? []).map((base64) => Buffer.from(base64, "base64").toString("latin1"));
        this.undo([...names].flatMap((name) => snapshot.changesSince(`${database}.${name}`, rowsOf(name))));
      }
    },
    save() {
      // Start tracking the writes to large collections here. A run that never calls `save` reads them only
      // twice, so tracking would not pay off.
      collections.trackLarge();
      return (undoAll) => {
        // Kill the sessions, because a MongoDB transaction outlives the connection that began it.
        collections.run("admin", { killAllSessions: [] });
        undoAll();
      };
    },
  };
}
