/** The node's side of `phyxius-cache backup` and `restore`, which transfer a snapshot in batches. */
import { inBackground } from "@phyxius/clock";
import { after } from "../../base/timers.ts";
import type { SnapshotEntry } from "../../storage/wal/snapshot-format.ts";
import type { ClientOperations } from "../client-operations.ts";
import type { Generations } from "../generations.ts";
import { createGenerationLookup } from "../held-values.ts";
import type { OperationHost, OperationSettings } from "../host.ts";
import { eachOf, requireCacheError } from "../many.ts";
import { type PageSource, readValuePage, type ValuePage } from "./cluster-values.ts";
import {
  CONCURRENT_IMPORTS,
  importEntry,
  type ImportMode,
  type ImportOutcome,
  requireImports,
} from "./import-entry.ts";
import { findMissingCopies, type MissingCopies } from "./missing-copies.ts";

export type ImportResult = ImportOutcome | { readonly error: string };

export interface Backups {
  /** @param cursor 0, or `next` of the previous page */
  readPage(cursor: number): Promise<ValuePage>;
  findMissingCopies(marginMs: number): Promise<MissingCopies>;
  importBatch(entries: readonly SnapshotEntry[], mode: ImportMode): Promise<ImportResult[]>;
}

/** A restore counts as ended when no batch has arrived for this long. */
const RESTORE_IDLE_MS = 10_000;

export function createBackups(
  node: OperationHost,
  client: ClientOperations,
  generations: Generations,
  { limits, timing: { deadlineMs } }: Pick<OperationSettings, "limits" | "timing">,
): Backups {
  const source = (): PageSource => ({
    node,
    client,
    deadlineMs,
    generationOf: createGenerationLookup(generations, deadlineMs),
  });
  let recentBatches = 0;
  let releaseTombstones: (() => void) | undefined;

  /**
   * Keeps the cluster from dropping tombstones during and between batches. `import-entry.ts` explains why.
   */
  async function keepingTombstones<T>(batch: () => Promise<T>): Promise<T> {
    if (recentBatches++ === 0) releaseTombstones = node.underWay.begin(node.clock.now().monoMs);
    try {
      return await batch();
    } finally {
      after(inBackground(node.clock), RESTORE_IDLE_MS, () => {
        if (--recentBatches === 0) releaseTombstones?.();
      });
    }
  }

  return {
    readPage: (cursor) => readValuePage(source(), cursor),
    findMissingCopies: (marginMs) => findMissingCopies(source(), marginMs),

    async importBatch(entries, mode) {
      client.admit(() => requireImports(node));
      const target = { ...source(), limits };
      const importAll = (): Promise<ImportResult[]> =>
        eachOf(entries, CONCURRENT_IMPORTS, (entry) =>
          importEntry(target, entry, mode).catch((thrown: unknown) => ({
            error: requireCacheError(thrown).message,
          })),
        );
      return mode === "overwrite" ? importAll() : keepingTombstones(importAll);
    },
  };
}
