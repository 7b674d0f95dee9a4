import { test } from "vitest";
import { createDraw } from "../../sim/engine/kernel/draw.ts";
import { firstSeed } from "../support/depth.ts";
import { COMBINATIONS, followFailurePath } from "../support/failure-path.ts";

// Machine files take too long to load for this file. `failure-path.full.test.ts` runs every combination.
const cheap = COMBINATIONS.filter(({ system }) => system !== "machine file");
const drawn = createDraw(firstSeed).int("combination", 0, cheap.length - 1);

test.each(cheap.slice(drawn, drawn + 1))(
  "every command shows the same failure: $failure, $system",
  followFailurePath,
);
