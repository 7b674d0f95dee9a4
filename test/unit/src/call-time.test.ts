import { createControlledClock } from "@phyxius/clock";
import { expect, test } from "vitest";
import { shifted } from "../../../sim/cache/errands/slow-nodes.ts";
import { createCache } from "../../../src/index.ts";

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
