import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { cli, root, scenarioFolder } from "../support/cli.ts";

interface Report {
  readonly rows: readonly {
    readonly tally: {
      readonly violations: readonly { readonly seed: number }[];
      readonly errors: readonly unknown[];
    };
  }[];
}

const table = readFileSync(join(root, "examples/public-bugs/README.md"), "utf8");
const lines = [
  ...table.matchAll(/^\| (\S+ \S+).*`(\S+) --system \.\/(\S+)( --variant faulty)? --seed (\d+)`/gm),
].map(([, name = "", scenario = "", file = "", variant, seed]) => ({
  name,
  scenario: scenario.startsWith("./") ? join(root, scenario) : scenario,
  file,
  isRepaired: variant !== undefined,
  seed: Number(seed),
}));

test("the tables have all machine files", () => {
  const files = readdirSync(join(root, "examples/public-bugs")).filter((file) => file.endsWith(".sim.ts"));
  expect(new Set(lines.map(({ file }) => file.split("/").at(-1)))).toEqual(new Set(files));
});

test.each(lines)(
  "$name shows its defect first with seed $seed, and no repaired release does",
  async (line) => {
    const { scenario, file, isRepaired, seed } = line;
    const cwd = scenarioFolder();
    const report = join(cwd, "report.json");
    const system = join(root, file);
    await cli(["run", scenario, "--system", system, "--seeds", `1..${seed}`, "--output", `json=${report}`], {
      cwd,
    });
    const { rows } = JSON.parse(readFileSync(report, "utf8")) as Report;
    expect(rows.flatMap(({ tally }) => tally.errors)).toEqual([]);
    const first = rows.map(({ tally }) => Math.min(...tally.violations.map((violation) => violation.seed)));
    expect(first).toEqual(isRepaired ? [seed, Number.POSITIVE_INFINITY] : [seed]);
  },
);
