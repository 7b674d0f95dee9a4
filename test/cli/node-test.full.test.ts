import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { emptyFolder, execute, root } from "../support/cli.ts";

const TESTS = `
import { simTest } from "cache-sim/node-test";
simTest("abd holds", "calm", { seeds: 1 });
simTest("naive breaks", "partition-heal", { policy: "naive", isStrict: true });
simTest("greets", { name: "quiet", story: "Calm.", workload: { clients: 1, operations: 2 } }, { system: "./greeter.sim.mjs" });
`;

const GREETER = `import { createServer } from "node:http";
createServer((request, response) => {
  response.end(request.user.name);
}).listen(80);`;

const MACHINES = `import { defineSystem, program } from "cache-sim/node";
export const system = defineSystem({
  machines: { greeter: program("./greeter.mjs") },
  operations: { greet: { run: () => fetch("http://greeter/nobody") } },
});`;

test("under node --test, a violation fails the test, saves its plan and links its page", async () => {
  const cwd = emptyFolder();
  mkdirSync(join(cwd, "node_modules"));
  symlinkSync(root, join(cwd, "node_modules", "cache-sim"));
  writeFileSync(join(cwd, "partition.test.mjs"), TESTS);
  writeFileSync(join(cwd, "greeter.mjs"), GREETER);
  writeFileSync(join(cwd, "greeter.sim.mjs"), MACHINES);
  const { code, stdout } = await execute(process.execPath, ["--test", "--test-reporter=tap"], { cwd });
  expect({ code, stdout }).toMatchObject({ code: 1 });
  expect(stdout).toMatch(/^\s*ok 1 - abd holds$/m);
  expect(stdout).toMatch(/^\s*not ok 2 - naive breaks$/m);
  expect(stdout).toContain("npx cache-sim replay failing-plans/naive-breaks/seed-1.plan.json");
  expect(stdout).toMatch(/location: '.*partition\.test\.mjs:4:1'/);
  expect(stdout).toMatch(/stack: \|-\n.*partition\.test\.mjs:4:1/);
  expect(stdout).toMatch(/not ok 3 - greets\n.*GET greeter\/nobody.*At greeter\.mjs:3\./s);
  const page = /file:\/\/\S+\.html/.exec(stdout)?.[0] ?? "";
  expect(readFileSync(fileURLToPath(page), "utf8")).toContain("<!doctype html>");
  expect(existsSync(join(cwd, "failing-plans", "naive-breaks", "seed-1.plan.json"))).toBe(true);
});
