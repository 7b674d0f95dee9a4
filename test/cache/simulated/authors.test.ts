import { expect, test } from "vitest";
import { namesAnother, notingAuthors } from "../../../sim/cache/monitors/versions.ts";
import type { CacheRecord } from "../../../src/index.ts";
import type { Operation } from "../../../src/replication/operation.ts";
import type { Policy } from "../../../src/policies/policy.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";

test("a record names the operation that was to write its value", async () => {
  const view = { values: new Map<string, string>() };
  const policy = { create: () => ({ set: async () => {} }) } as unknown as Policy;
  const node = notingAuthors(policy, view).create({ self: "n1", incarnation: 1 } as PolicyKit);
  for (const number of [1, 2]) await node.set({ key: "k", number } as Operation, `"${number}"`, 1000);

  const version = { counter: 5, node: "n1", incarnation: 1 };
  const record: CacheRecord = { key: "k", version, value: '"2"', expireAtMs: 1000, operation: 2 };
  expect(namesAnother(view, record)).toBeNull();
  expect(namesAnother(view, { ...record, operation: 1 })).toBe(
    '5.n1@1 of "k" names n1@1#1, which was to write something else',
  );
  const again = { ...record, version: { counter: 7, node: "n2", incarnation: 1 }, changes: [version] };
  expect(namesAnother(view, again)).toBeNull();
  // It was evicted, or nobody knows of the operation.
  expect(namesAnother(view, { ...record, operation: 1, value: null })).toBeNull();
  expect(namesAnother(view, { ...record, operation: 3 })).toBeNull();
});
