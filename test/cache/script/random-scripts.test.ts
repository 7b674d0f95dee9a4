import { expect, test } from "vitest";
import { simulate } from "../../../sim/cli/entries/index.ts";
import { amount } from "../../support/depth.ts";
import { randomOptions, randomScript } from "../../support/random-script.ts";

const SEEDS = Array.from({ length: amount(4, 1000) }, (_, index) => index + 1);

test.each(SEEDS)("random script %i raises no false alarm", async (seed) => {
  const unchecked: string[] = [];
  const options = randomOptions(seed);
  await simulate({ ...options, onUnchecked: (calls) => unchecked.push(calls) }, randomScript);
  expect(unchecked.filter((calls) => options.policy !== "quorum" || !calls.includes("linearizable"))).toEqual(
    [],
  );
});
