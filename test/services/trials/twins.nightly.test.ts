/**
 * Each search accuses a small service, and passes it once it is repaired. The nightly run has larger twins.
 */
import { join } from "node:path";
import { expect, test } from "vitest";
import { cli, emptyFolder, root } from "../../support/cli.ts";

function search(scenario: string, variant: string, ...flags: string[]) {
  const args = ["run", scenario, "--system", "./coupon.sim.ts", "--variant", variant, "--workers", "1"];
  return cli([...args, "--reports", emptyFolder(), ...flags], { cwd: join(root, "test/fixtures/twins") });
}

// This test comes first, because a survey that is already on disk is used whole.
test("--fail-fast stops at the first race found, and marks the report as partial", async () => {
  const { code, stdout } = await search("races", "buggy", "--fail-fast");
  expect(code).toBe(1);
  expect(stdout).toContain("--seed 1");
  expect(stdout).toContain("the rest of the search (stopped by --max-failures or --fail-fast)");
});

test.each([
  {
    scenario: "races",
    finding: "Two POST /redeem both got 200. One after the other, the second gets 409.",
    complete: /Races: tried 1 of 1 pairs of requests, in ([1-9]\d*) of \1 interleavings/,
  },
  {
    scenario: "partial-failures",
    finding: "POST /redeem leaves only a part of its effect (redeemed), and a retry gets 409.",
    complete: /Partial failures: tried ([1-9]\d*) of \1 faults/,
  },
])(
  "the $scenario search finds the planted bug, and nothing in the fixed variant",
  async ({ scenario, finding, complete }) => {
    const buggy = await search(scenario, "buggy", "--fail-fast");
    expect(buggy.stdout.replaceAll(/\s+/g, " ")).toContain(finding);
    expect(buggy.code).toBe(1);

    // No first pair fails here, so the whole search follows.
    const fixed = await search(scenario, "fixed", "--fail-fast", "--full");
    expect(fixed.stdout).toMatch(complete);
    expect(fixed.stdout).toMatch(new RegExp(`^${scenario} +fixed +\\d+ +clean$`, "m"));
    expect(fixed.stdout).not.toContain("Warning");
    expect(fixed.code).toBe(0);
  },
);
