import { expect, test } from "vitest";
import { checkReserves } from "../../sim/cache/fuzzers/wal/disk-reserve.ts";

test("the disk reserve fuzzer reports no problem when every choice takes its last value", async () => {
  expect(await checkReserves((count) => count - 1)).toBeNull();
});
