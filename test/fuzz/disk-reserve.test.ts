import { expect, test } from "vitest";
import { checkReserves } from "../../sim/cache/fuzzers/wal/disk-reserve.ts";

test("the fuzzer accepts a correct reserve when the first start uses as little of it as possible", async () => {
  expect(await checkReserves((count) => count - 1)).toBeNull();
});
