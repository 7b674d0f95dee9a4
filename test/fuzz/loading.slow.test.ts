import { expect, test } from "vitest";
import { findFailure, fuzz } from "./runner/fuzz.ts";
import { LOADING_FUZZERS } from "../../sim/cache/fuzzers/loading/index.ts";
import { amount } from "../support/depth.ts";

fuzz(LOADING_FUZZERS, amount(1, 2));

test("a caller that has waited for a load that turns out too old may share a later one", async () => {
  // The last of these runs draws that case.
  expect(await findFailure(LOADING_FUZZERS["load-callers"], { seed: 270_102, runs: 47 })).toBeNull();
});
