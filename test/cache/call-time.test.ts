import { createControlledClock } from "@phyxius/clock";
import { expect, test } from "vitest";
import { shifted } from "../../sim/cache/fuzzers/harness/skew.ts";
import { createCache } from "../../src/index.ts";

test("a process that stands still while it asks for a namespace does not take the deadline for a wrong argument", async () => {
  const shift = { wallMs: 0, monoMs: 0 };
  const cache = createCache({ clock: shifted(createControlledClock({ initialTime: 1_000_000 }), shift) });
  const part = cache.namespace("part");
  const writing = part.setMany([["k", 1]], 60_000, { deadlineMs: 10 });
  const reading = cache.namespace("other").getMany(["k"], { deadlineMs: 10 });
  Object.assign(shift, { wallMs: 50, monoMs: 50 });
  expect([(await writing).get("k")?.status, (await reading).get("k")?.status]).toEqual(["stored", "miss"]);
  await cache.stop();
});

test("what is no key is refused alone, also when the time of the call is over", async () => {
  const shift = { wallMs: 0, monoMs: 0 };
  const cache = createCache({ clock: shifted(createControlledClock({ initialTime: 1_000_000 }), shift) });
  const reading = cache.getMany(["k", 5 as unknown as string], { deadlineMs: 10, concurrency: 1 });
  Object.assign(shift, { wallMs: 50, monoMs: 50 });
  expect([...(await reading).values()]).toMatchObject([
    { status: "miss" },
    { status: "refused", error: { code: "invalid-key" } },
  ]);
  await cache.stop();
});

test("a write to a namespace is refused and counted if it has no time, or if its node was stopped", async () => {
  const cache = createCache();
  const part = cache.namespace("part");
  await expect(part.set("k", 1, 60_000, { deadlineMs: 0 })).rejects.toMatchObject({
    code: "invalid-deadline",
  });
  await cache.stop();
  await expect(part.set("k", 1)).rejects.toMatchObject({ code: "stopped" });
  expect(cache.getStats().failuresByKind).toEqual({ "invalid-deadline": 1, stopped: 1 });
});
