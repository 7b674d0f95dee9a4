import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { parse } from "yaml";

const root = fileURLToPath(new URL("../..", import.meta.url));
const read = (file: string): string => readFileSync(join(root, file), "utf8");
const workflows = readdirSync(join(root, ".github/workflows")).map((name) => `.github/workflows/${name}`);

/** From conda-forge: `.ci/run` installs it. */
const hasLinter = spawnSync("actionlint", ["--version"]).status === 0;

test.runIf(hasLinter)("actionlint accepts the workflows of this repository", () => {
  const args = ["-oneline", "-shellcheck=", "-pyflakes=", ...workflows];
  expect(spawnSync("actionlint", args, { cwd: root, encoding: "utf8" })).toMatchObject({
    status: 0,
    stdout: "",
  });
});

test("the nightly workflow runs every step of .ci/full", () => {
  const steps = [...read(".ci/full").matchAll(/^step_([\w-]+)\(\)/gm)].map(([, name]) => name);
  const nightly = parse(read(".github/workflows/nightly.yml")) as {
    jobs: { full: { strategy: { matrix: { step: string[] } } } };
  };
  expect(new Set(nightly.jobs.full.strategy.matrix.step)).toEqual(new Set(steps));
});
