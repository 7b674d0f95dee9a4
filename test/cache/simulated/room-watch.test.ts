import { expect, test } from "vitest";
import { watchRoom } from "../../../sim/cache/monitors/room-watch.ts";
import type { CacheRecord, GatherOptions, Operation, PolicyKit } from "../../../src/index.ts";

function record(value: string): CacheRecord {
  return {
    key: "k",
    version: { counter: 1, node: "n1", incarnation: 1 },
    value,
    expireAtMs: 1000,
    operation: 1,
  };
}

/** What it is notified of when all replicas have answered so, and it writes "longer" all the same. */
function reportsAfter(isFull: boolean, held: CacheRecord | null, wants = "version"): readonly string[] {
  const reported: string[] = [];
  const answer = { type: "read-reply", isFull, record: held };
  const gather = (_: Operation, { request }: GatherOptions) => ({
    request,
    isBlockedBy: (isUseless: (reply: typeof answer) => boolean) => isUseless(answer),
  });
  const kit = { self: "n1", gather } as unknown as PolicyKit;
  const watched = watchRoom(kit, (contradiction) => void reported.push(contradiction));
  const operation = { kind: "set", key: "k" } as Operation;
  for (const request of [
    { type: "read", wants },
    { type: "store", record: record('"longer"') },
  ]) {
    watched(operation, { needed: 2, request } as GatherOptions);
  }
  return reported;
}

test("a write heeds that replicas have no room", () => {
  const refused = ['n1 wrote "k", though its owners had said that they had no room'];
  expect(reportsAfter(true, null)).toEqual(refused);
  expect(reportsAfter(false, record('"a"'))).toEqual(refused);
  expect(reportsAfter(false, record('"as long"'))).toEqual([]);
  expect(reportsAfter(false, null)).toEqual([]);
  expect(reportsAfter(false, record('"a"'), "record")).toEqual([]);
});
