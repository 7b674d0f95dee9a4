import { expect, test } from "vitest";
import { cli } from "../../support/cli.ts";
import { createServiceFiles } from "../../support/service-files.ts";
import { repairedLines, SHOP_INVARIANTS } from "../../support/shop-bugs.ts";

const { fileOf } = createServiceFiles();

test.each(SHOP_INVARIANTS)(
  "shrink and explain name a line that the repair changes: %s",
  async (invariant) => {
    const plan = fileOf("shrunk.plan.json", "");
    const shrunk = await cli([
      "shrink",
      "test/fixtures/plans/hasty-shop.plan.json",
      "--invariant",
      invariant,
      "--out",
      plan,
    ]);
    const explained = await cli(["explain", plan, "--invariant", invariant, "--runs", "1"]);
    for (const { stdout } of [shrunk, explained])
      expect(stdout.split("Also seen")[0]).toMatch(repairedLines(invariant));
    expect(explained.stdout).not.toContain("had heard of it");
  },
  1_200_000,
);
