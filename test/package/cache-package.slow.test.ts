/**
 * Builds `phyxius-cache`, and uses it beside this checkout's `cache-sim`. `.ci/installs.js` tries the
 * tarball.
 */
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { bin, execute, root } from "../support/cli.ts";

const project = mkdtempSync(join(tmpdir(), "cache-package-"));
const installed = join(project, "node_modules/phyxius-cache");
const node = (...args: string[]) => execute(process.execPath, args, { cwd: project });
const evaluate = (code: string, ...flags: string[]) => node(...flags, "--input-type=module", "-e", code);

beforeAll(async () => {
  const build = `import("./build/cache-package.js").then((m) => m.writeCachePackage(${JSON.stringify(installed)}))`;
  expect(await execute(process.execPath, ["-e", build], { cwd: root })).toMatchObject({ code: 0 });
  symlinkSync(root, join(project, "node_modules/cache-sim"));
  const file = join(installed, "package.json");
  writeFileSync(file, readFileSync(file, "utf8").replace(/"version": ".*"/, '"version": "9.9.9"'));
});
afterAll(() => rmSync(project, { recursive: true }));

const WARNING = "this project has phyxius-cache 9.9.9";

test("each entry has the exports of cache-sim, and each error class is shared", async () => {
  const result = await evaluate(`
    import assert from "node:assert/strict";
    import { readFileSync } from "node:fs";
    const { exports } = JSON.parse(readFileSync("node_modules/phyxius-cache/package.json"));
    for (const path of Object.keys(exports).filter((each) => exports[each].types)) {
      const [own, other] = [await import("phyxius-cache" + path.slice(1)), await import("cache-sim" + path.slice(1))];
      assert.deepEqual(Object.keys(own), Object.keys(other));
      for (const [name, value] of Object.entries(own))
        if (value?.prototype instanceof Error)
          console.log(name, value !== other[name] && Object.create(value.prototype) instanceof other[name]);
    }`);
  expect(result).toMatchObject({ code: 0, stdout: expect.stringContaining("CacheError true") });
  expect(result.stdout).not.toContain("false");
});

test("the CommonJS copy of each entry has the same exports, and shares its error classes", async () => {
  const result = await evaluate(
    `import assert from "node:assert/strict";
    import { createRequire } from "node:module";
    const require = createRequire(process.cwd() + "/");
    const { exports } = require("phyxius-cache/package.json");
    for (const path of Object.keys(exports).filter((each) => exports[each].types)) {
      const [required, imported] = [require("phyxius-cache" + path.slice(1)), await import("phyxius-cache" + path.slice(1))];
      assert.deepEqual(Object.keys(required).sort(), Object.keys(imported));
      for (const [name, value] of Object.entries(required))
        if (value?.prototype instanceof Error)
          console.log(name, value !== imported[name] && Object.create(value.prototype) instanceof imported[name]);
    }`,
    "--no-experimental-require-module",
  );
  expect(result).toMatchObject({ code: 0, stdout: expect.stringContaining("CacheError true") });
  expect(result.stdout).not.toContain("false");
});

test("the import loads no network or TLS module", async () => {
  const { stdout } = await evaluate(
    'import "phyxius-cache"; const all = process.moduleLoadList.join(); console.log(all)',
  );
  expect(stdout).toContain("NativeModule v8,");
  expect(stdout).not.toMatch(/NativeModule (?:net|tls|dns\/promises)\b/);
});

test("source maps lead a stack trace to the line that made the error", async () => {
  const code = 'import { createCache } from "phyxius-cache"; await createCache().set("k", 1, -1)';
  const { stderr } = await evaluate(code, "--enable-source-maps");
  const [, file = "", line] = /at .*phyxius-cache\/(src\/.*\.ts):(\d+)/.exec(stderr) ?? [];
  expect(readFileSync(join(root, file), "utf8").split("\n")[Number(line) - 1]).toContain(
    "new InvalidArgumentError",
  );
});

test("the command reads a YAML file without an installed parser", async () => {
  writeFileSync(join(project, "cache.yaml"), "prot: 6379\n");
  const { stderr } = await node(join(installed, "bin/phyxius-cache.js"), "--config", "cache.yaml");
  expect(stderr).toMatch(/prot.*port/);
});

test("a policy file gives the same trace with either package, and the command names the tested version", async () => {
  const hashes = [];
  for (const name of ["cache-sim", "phyxius-cache"]) {
    const policy = readFileSync(join(root, "examples/my-policy.ts"), "utf8");
    writeFileSync(join(project, "policy.ts"), policy.replaceAll('"cache-sim"', `"${name}"`));
    const { stdout, stderr } = await node(
      bin,
      "replay",
      "partition-heal",
      "--policy=./policy.ts",
      "--seed=1",
    );
    expect(stderr).toContain(WARNING);
    hashes.push(/trace hash +(\w+)/.exec(stdout)?.[1] ?? expect.unreachable(stdout + stderr));
  }
  expect(hashes[1]).toBe(hashes[0]);
});

test("the policy objects of both packages behave alike in a script, which warns once", async () => {
  const result = await evaluate(`
    import assert from "node:assert/strict";
    import { policies } from "cache-sim";
    import { simulate } from "cache-sim/sim";
    import { CacheError, policyNamed } from "phyxius-cache";
    async function resultsOf(policy) {
      const results = [];
      await simulate({ policy, seeds: 1 }, async (sim) => {
        for (const crashed of ["n2", "n3", null]) {
          const failure = await sim.node("n1").set("k", results.length).catch((error) => error);
          results.push([Date.now(), failure instanceof CacheError && failure.code]);
          if (crashed) sim.crash(crashed);
        }
      });
      return results;
    }
    for (const policy of policies) {
      const results = await resultsOf(policy);
      assert.deepEqual(await resultsOf(policyNamed(policy.name)), results);
      console.log(policy.name, results.at(-1)[1]);
    }`);
  expect(result).toMatchObject({ code: 0, stdout: expect.stringContaining("abd unavailable") });
  expect(result.stderr.split(WARNING)).toHaveLength(2);
});
