/**
 * The values of a node in a file, and values from a file in the cache.
 *
 * What is imported must not bring back what was replaced or deleted since it was exported. So a key is written only if the
 * cluster knows nothing of it: neither a value nor that there was one. Deletes are forgotten after a while, and whoever has
 * forgotten any cannot tell; then the key is left out as well. A cluster that has just started has forgotten nothing.
 */
import { requireKey } from "../base/arguments.ts";
import { COMPUTER_FILES } from "../storage/wal/snapshot-file.ts";
import { readSnapshot, type SnapshotEntry, writeSnapshot } from "../storage/wal/snapshot-format.ts";
import { type CacheError, InvalidArgumentError, NotSupportedError } from "../base/errors.ts";
import { encodeStored, type Tags } from "../storage/store/stored-value.ts";
import { sizeOf } from "../base/hooks.ts";
import { describe } from "../base/names.ts";
import { requireSize } from "../storage/store/serializer.ts";
import { isEndless } from "../storage/ttl/forever.ts";
import type { ClientOperations } from "./client-operations.ts";
import type { Generations, NamedGeneration } from "./generations.ts";
import { createLookup, heldValues, type Lookup, NO_GROUP, tagsNow } from "./held-values.ts";
import { generationKeyOf, prefixOf } from "../base/key-names.ts";
import { eachOf, requireCacheError } from "./many.ts";
import type { OperationHost, OperationSettings } from "./host.ts";

export interface Snapshots {
  exportTo(file: string): Promise<Exported>;
  importFrom(file: string): Promise<Imported>;
}

export interface Exported {
  /** How many values the file has. */
  readonly values: number;
}

export interface Imported {
  /** How many values were stored. */
  readonly stored: number;
  /** How many were left out, since their time is over, or something newer is known of their keys, or may have been. */
  readonly skipped: number;
  /** How many could not be stored. */
  readonly failed: number;
  /** Why the first of them could not; null for none. */
  readonly error: CacheError | null;
}

const CONCURRENCY = 64;

export function createSnapshots(
  node: OperationHost,
  client: ClientOperations,
  generations: Generations,
  { limits, timing: { deadlineMs } }: Pick<OperationSettings, "limits" | "timing">,
): Snapshots {
  const { self, store, clock, hooks, operations, policy, policyName, underWay } = node;
  const place = {
    files: hooks.files ?? COMPUTER_FILES,
    bytesPerPart: sizeOf(hooks, "snapshotBytesPerPart"),
  };
  /** One after the other, since each has the same name for what is not ready yet. */
  let exporting: Promise<unknown> = Promise.resolve();

  async function put(entry: SnapshotEntry, generationOf: Lookup): Promise<boolean> {
    const { key, namespace, generation = "", value, untilMs, staleMs = 0 } = entry;
    const leftMs = untilMs - clock.now().wallMs;
    if (leftMs <= 0) return false;
    const ttlMs = isEndless(leftMs) ? leftMs : Math.min(leftMs, limits.ttlMsMax);
    // The limits may have been others where it was exported.
    requireKey(key, limits);
    requireSize(value, limits);
    const group = namespace === undefined ? NO_GROUP : await generationOf(generationKeyOf(namespace));
    const exported = tagsOf(entry);
    const present = await tagsNow(Object.keys(exported), generationOf);
    const isDeleted = present.some(([tag, now]) => isEndedSince(exported[tag] ?? "", now));
    if (isDeleted || isEndedSince(generation, group)) return false;
    const prefix = namespace === undefined ? "" : prefixOf(namespace, group.version);
    const versions = present.map(([tag, { version }]) => [tag, version] as const);
    const tags = versions.length === 0 ? undefined : Object.fromEntries(versions);
    const full = prefix + key;
    const looking = client.begin("get", full, deadlineMs);
    const writing = client.begin("load", full, deadlineMs);
    const endUnderWay = underWay.begin(looking.startedMonoMs);
    try {
      const found = await operations.run(looking, policy.get);
      const isKnown = found !== null || looking.seen !== null;
      if (isKnown || looking.forgotten > 0 || store.forgotten() > 0) return false;
      const text = encodeStored({ json: value, staleMs, tags });
      return await operations.run(writing, async (running) => {
        return (await policy.fill?.(running, text, ttlMs, null)) === true;
      });
    } catch (thrown) {
      throw client.explain(writing.context === undefined ? looking : writing, thrown);
    } finally {
      endUnderWay();
    }
  }

  return {
    async exportTo(file) {
      client.admit(() => requirePath(file));
      const suffix = `.${encodeURIComponent(self)}.new`;
      const ended = exporting.then(() =>
        writeSnapshot(place, file, suffix, heldValues(node, createLookup(generations, deadlineMs))),
      );
      exporting = ended.catch(() => {});
      return { values: await ended };
    },

    async importFrom(file) {
      client.admit(() => {
        requirePath(file);
        if (policy.fill !== undefined) return;
        throw new NotSupportedError(
          `the policy ${policyName} cannot tell whether a key was written since the snapshot; write each key with set instead`,
        );
      });
      // The whole file is looked at before anything of it is believed.
      for await (const _ of readSnapshot(place, file)) await clock.giveWay?.();
      const generationOf = createLookup(generations, deadlineMs);
      const counts = { stored: 0, skipped: 0, failed: 0 };
      let error: CacheError | null = null;
      for await (const entries of readSnapshot(place, file)) {
        await eachOf(entries, CONCURRENCY, async (entry) => {
          try {
            counts[(await put(entry, generationOf)) ? "stored" : "skipped"]++;
          } catch (thrown) {
            error ??= requireCacheError(thrown);
            counts.failed++;
          }
        });
      }
      return { ...counts, error };
    },
  };
}

/**
 * Whether what was exported in one generation has been deleted with it. The first one is that of a cluster in which
 * nothing was: it may be another cluster.
 */
function isEndedSince(exported: string, { name }: NamedGeneration): boolean {
  return name !== "" && name !== exported;
}

function tagsOf({ tags = {} }: SnapshotEntry): Tags {
  return Array.isArray(tags) ? Object.fromEntries(tags.map((tag) => [tag, ""])) : (tags as Tags);
}

function requirePath(file: unknown): void {
  if (typeof file === "string" && file !== "") return;
  throw new InvalidArgumentError("invalid-snapshot", `expected the path of a file, got ${describe(file)}`);
}
