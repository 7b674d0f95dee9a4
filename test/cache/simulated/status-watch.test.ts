import { expect, onTestFinished, test } from "vitest";
import { StatusWatch } from "../../../sim/cache/adapter/cache-status.ts";
import { createCache, DiskError } from "../../../src/index.ts";

const reject = (): Promise<never> => Promise.reject(new DiskError("disk-full", "no space"));

test.each([
  { compaction: "succeeds", replace: async () => {}, rejectedWrites: 0 },
  { compaction: "fails", replace: reject, rejectedWrites: 1 },
])(
  "an append to a full disk counts as $rejectedWrites rejected writes if compaction $compaction",
  async ({ replace, rejectedWrites }) => {
    const [watch, cache] = [new StatusWatch(), createCache()];
    onTestFinished(() => cache.stop());
    watch.started(cache);
    const disk = watch.counted({ read: reject, append: reject, sync: async () => {}, replace });
    await Promise.allSettled([disk.append(Uint8Array.of(1))]);
    watch.read();
    await Promise.allSettled([disk.replace([])]);
    expect(watch.read()).toMatchObject({ rejectedWrites });
  },
);
