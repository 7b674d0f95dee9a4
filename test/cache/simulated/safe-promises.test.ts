import { expect, test } from "vitest";
import { promisingSafely } from "../../../sim/cache/monitors/synced-wal.ts";
import type { IncarnationState } from "../../../src/storage/wal/log-format.ts";
import type { Policy } from "../../../src/policies/policy.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";

test.each([
  { promised: 7, reported: [] },
  { promised: 6, reported: ["n1 promised 7, and its disk has promises up to 6"] },
  { promised: undefined, reported: ["n1 promised 7, and its disk has promises up to 0"] },
])("a promise of 7 is compared with $promised on the disk", ({ promised, reported }) => {
  const heard: string[] = [];
  const policy = {
    create: (kit: PolicyKit) => kit.keepPromise(7, () => heard.push("done")),
  } as unknown as Policy;
  const kit = { self: "n1", keepPromise: (_counter: number, done: () => void) => done() } as PolicyKit;
  promisingSafely(policy, { life: () => ({ promised }) as IncarnationState }, (text) =>
    heard.push(text),
  ).create(kit);
  expect(heard).toEqual([...reported, "done"]);
});
