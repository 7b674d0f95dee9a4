import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { cli } from "../support/cli.ts";
import { folderWith, SMALL_STUDY } from "../support/small-study.ts";

describe("cache-sim explore", () => {
  test("writes identical reports with one worker and with two, plus pages for failing runs", async () => {
    const cwd = folderWith(SMALL_STUDY);
    const flags = ["explore", "small.yaml", "--pages", "1"];
    mkdirSync(join(cwd, "two", "small-runs"), { recursive: true });
    for (const name of ["seed-all-seed-99.html", "mine.html"])
      writeFileSync(join(cwd, "two", "small-runs", name), "");
    const [one, two] = await Promise.all([
      cli([...flags, "--workers", "1", "--out", "one"], { cwd }),
      cli([...flags, "--workers", "2", "--out", "two"], { cwd }),
    ]);
    expect(one).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/^small: first figures, from one seed/),
    });
    expect(two.stdout.replaceAll("two/", "one/")).toBe(one.stdout);
    const formats = ["csv", "html", "json", "md"].map((extension) => `small.${extension}`);
    for (const out of ["one", "two"]) {
      expect(readdirSync(join(cwd, out)).sort()).toEqual(["small-plots", "small-runs", ...formats].sort());
      // Pages of an earlier study go, and nothing else.
      const pages = readdirSync(join(cwd, out, "small-runs")).filter((name) => name !== "mine.html");
      expect(pages).toEqual([expect.stringMatching(/^naive-all-seed-\d\.html$/)]);
    }
    expect(readdirSync(join(cwd, "two", "small-runs"))).toContain("mine.html");
    for (const file of formats) {
      expect(readFileSync(join(cwd, "two", file), "utf8")).toBe(readFileSync(join(cwd, "one", file), "utf8"));
    }
  });
});
