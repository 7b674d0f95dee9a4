import { formatVersion } from "../../src/base/version.ts";
import { asyncPrimary } from "../../src/policies/async-primary.ts";
import { plant, withNode } from "./plant.ts";

/** A backup serves reads from its own store, without asking the primary. */
export const backupServesReads = plant(asyncPrimary, {
  policy: withNode(asyncPrimary, (node, { store, ttl }) => ({
    async get(operation) {
      const record = store.get(operation.key);
      if (record === undefined || record.value === null || !ttl.isServable(record, ttl.nowMs()))
        return node.get(operation);
      const { value, version, expireAtMs } = record;
      operation.seen = version;
      return { value, source: "local", version: formatVersion(version), expireAtMs };
    },
  })),
});
