import { join } from "node:path";
import { expect, test } from "vitest";
import { baseSide, campaignIn } from "../../sim/cli/ci/base-checkout.ts";
import { writeProject } from "../support/project.ts";

const BIN = "node_modules/cache-sim/bin/cache-sim.js";

test("the base runs with its own installation, and never with that of the change", async () => {
  const folder = writeProject({
    "head/.git/HEAD": "",
    [`head/${BIN}`]: "",
    "head/nested/app/package.json": "{}",
    "base/app/package.json": "{}",
    [`base/${BIN}`]: 'console.error("the old version");',
  });
  const runIn = (base: string) => campaignIn(baseSide(join(folder, "head/app"), base), [], 60_000);
  expect(await runIn("../../base")).toBe("the old version");
  expect(await runIn("../nested")).toBe("cache-sim is not installed there");
});
