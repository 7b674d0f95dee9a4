import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, test } from "vitest";
import { nodeMajorForCache } from "../../sim/cli/ci/node-version.ts";
import { projectFiles } from "../../sim/cli/ci/project-files.ts";
import { projectSetup } from "../../sim/cli/ci/setup.ts";
import { emptyFolder } from "../support/cli.ts";

function project(files: Readonly<Record<string, string>>): string {
  const folder = emptyFolder();
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), text);
  }
  return folder;
}

const SYSTEM = 'import type { OwnSystem } from "cache-sim/system";\nexport const system: OwnSystem = {};';

describe("projectFiles", () => {
  test("classifies files as systems, policies or helpers by their exports", () => {
    const cwd = project({
      "a.sim.ts": `\uFEFF${SYSTEM.replace("\n", "\r\n")}`,
      "deep/b c.sim.mjs": 'export * from "./other.mjs";',
      "broken.sim.mts": "export const = ;",
      "counter.ts": SYSTEM,
      "mine.js": 'import { abd } from "cache-sim";\nconst mine = abd;\nexport { mine as policy };',
      "shared.sim.ts": "export const port = 80;",
      "retry.ts": "// not for cache-sim\nexport const policy = {};",
      "comment.ts": 'import "cache-sim";\n// export const system = {};',
      "counter.test.ts": SYSTEM,
      "dist/a.sim.js": SYSTEM,
      "node_modules/other/d.sim.ts": SYSTEM,
      "ours.yml": "",
    });
    expect(projectFiles(cwd)).toEqual({
      systems: ["./a.sim.ts", "./broken.sim.mts", "./counter.ts", "./deep/b c.sim.mjs"],
      policies: ["./mine.js"],
      yamls: ["./ours.yml"],
      helpers: ["./shared.sim.ts"],
    });
  });

  test("excludes git-ignored files", () => {
    const cwd = project({ "é.sim.ts": SYSTEM, "out/a.sim.ts": SYSTEM, ".gitignore": "out\n" });
    execFileSync("git", ["init", "--quiet"], { cwd });
    expect(projectFiles(cwd).systems).toEqual(["./é.sim.ts"]);
  });
});

describe("the install and build steps of a CI job", () => {
  const BUILT = '{ "scripts": { "build": "tsc" } }';

  test.each([
    [{}, ["npm install"]],
    [{ "package-lock.json": "" }, ["npm ci"]],
    [{ "package-lock.json": "", "package.json": `\uFEFF${BUILT}` }, ["npm ci", "npm run build"]],
    [{ "pnpm-lock.yaml": "" }, ["corepack enable", "pnpm install --frozen-lockfile"]],
    [{ "yarn.lock": "" }, ["corepack enable", "yarn install --frozen-lockfile"]],
    [{ "yarn.lock": "#\n__metadata:\n" }, ["corepack enable", "yarn install --immutable"]],
    [{ "bun.lock": "" }, ["npm install --global bun", "bun install --frozen-lockfile"]],
    [
      { "yarn.lock": "", "package-lock.json": "", "package.json": '{ "packageManager": "npm@10.0.0" }' },
      ["npm ci"],
    ],
  ])("for the files %j are %j", async (files, commands) => {
    const { steps } = await projectSetup(project({ "package.json": "{}", ...files }), [], 22);
    expect(steps.map(({ command }) => command)).toEqual(commands);
  });

  test("run in the workspace root, and in each package that has its own lock file", async () => {
    const root = project({
      ".git": "",
      "package.json": BUILT,
      "package-lock.json": "",
      "apps/a/package.json": BUILT,
      "apps/b/package.json": BUILT,
      "apps/b/package-lock.json": "",
    });
    expect(await projectSetup(join(root, "apps/a"), ["../b/b.sim.ts"], 22)).toMatchObject({
      folder: "apps/a",
      steps: [
        { folder: "", command: "npm ci" },
        { folder: "apps/b", command: "npm ci" },
        { folder: "", command: "npm run build" },
        { folder: "apps/b", command: "npm run build" },
      ],
    });
  });
});

test.each([
  ["package.json", "{}", 26],
  ["package.json", '{ "engines": { "node": "^20.19 || >=22.12" } }', 26],
  ["package.json", '{ "engines": { "node": "22.x" } }', 22],
  ["package.json", '{ "engines": { "node": ">=20 <25" } }', 24],
  ["package.json", '{ "engines": { "node": ">=20" }, "volta": { "node": "22.1.0" } }', 22],
  [".nvmrc", "\uFEFF# ours\r\nv22.3.0\r\n", 22],
  [".nvmrc", "lts/*", 24],
  [".tool-versions", "ruby 3.3.0\nnodejs 20.19.0\n", 20],
  ["mise.toml", '[tools]\nnode = "22"\n', 22],
])("with %s containing %j, a cache CI job generated on Node.js 24 uses Node.js %i", (file, text, major) => {
  expect(nodeMajorForCache(project({ [file]: text }), 24)).toBe(major);
});
