import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { cli, emptyFolder } from "../support/cli.ts";

describe("a replay", () => {
  test("that does not fit into memory exits with 2 and suggests a larger heap", async () => {
    const cwd = emptyFolder();
    writeFileSync(
      join(cwd, "large.yaml"),
      "name: large\nstory: Many machines.\ncluster: { machines: 60 }\nfaults: []\n",
    );
    const words = ["replay", "large.yaml", "--policy", "abd", "--seed", "1"];
    const { code, stderr } = await cli(words, { cwd, env: { NODE_OPTIONS: "--max-old-space-size=64" } });
    expect(stderr).toMatch(
      /^the run is too large to record: \d+% of it already fills the 64 MB that Node.js may take; NODE_OPTIONS=--max-old-space-size=\d+000 allows more, .* fewer machines than these 60 machines/,
    );
    expect(code).toBe(2);
  });

  test.each([
    { what: "that does not fit", megabytes: 120 },
    { what: "that fits, but not its page,", megabytes: 200 },
  ])("in a campaign $what gets no HTML page, but the report is still written", async ({ megabytes }) => {
    const cwd = emptyFolder();
    writeFileSync(
      join(cwd, "large.yaml"),
      "name: large\nstory: Many machines.\ncluster: { machines: 110 }\n" +
        "faults: [{ kind: partition, shape: halves, count: 2 }]\n",
    );
    const words =
      "run large.yaml --policy naive --seeds 1 --strict --html --workers 1 --output json=reports/out.json";
    const { code, stdout, stderr } = await cli(words.split(" "), {
      cwd,
      env: { NODE_OPTIONS: `--max-old-space-size=${megabytes}` },
    });
    expect(stderr).toContain(
      "1 HTML report could not be made: recording such a run needs a longer --run-limit, or more memory",
    );
    expect(stdout).toMatch(/^FAILED: \d+ unexpected problems?; 1 run/m);
    expect(code).toBe(1);
    expect(readdirSync(join(cwd, "reports")).toSorted()).toEqual([
      "findings",
      "large-naive-1.plan.json",
      "out.json",
    ]);
  });
});
