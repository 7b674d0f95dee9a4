import { expect, test } from "vitest";
import { oneSeedRemark } from "../../sim/cli/parse/parse-seeds.ts";

test.each(["--seeds 200", "calm --seeds=200 --workers 1"])(
  "%s prints a hint that the number is one seed, not a count",
  (words) => {
    expect(oneSeedRemark(words.split(" "))).toEqual([
      "--seeds 200 is one seed, not a count: --seeds 1..200 runs 200 seeds",
    ]);
  },
);

test.each(["--seed 200", "--seeds 1", "--seeds 200..200", "--seeds random:200", "--workers 200"])(
  "%s does not trigger the hint that --seeds with one number runs only one seed",
  (words) => expect(oneSeedRemark(words.split(" "))).toEqual([]),
);
