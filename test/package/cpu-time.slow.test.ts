import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { emptyFolder, execute, root } from "../support/cli.ts";
import { cpuMsByFile } from "../support/cpu-time/by-file.ts";
import { isFull } from "../support/depth.ts";

test("a test file is charged its thread's CPU time, plus a share of the process's remaining time", () => {
  const threads: Record<string, number> = { a: 1, b: 2, c: 1 };
  const sample = (files: string[], totalMs: number, ...times: number[]) => ({
    files,
    totalMs,
    msByThread: new Map(times.map((ms, index) => [index + 1, ms])),
  });
  const samples = [sample([], 900), sample(["a", "b"], 500, 300, 100, 40), sample(["c"], 70, 50)];
  expect(Object.fromEntries(cpuMsByFile(samples, (file) => threads[file]))).toEqual({
    a: 350,
    b: 150,
    c: 70,
  });
});

test.runIf(isFull && process.platform === "linux")(
  "the CPU time report charges a child process to the test file that started it",
  async () => {
    const folder = emptyFolder();
    // A server that stays, as those of other files do.
    const burn = "while (process.cpuUsage().user < 1e6); console.log(); process.stdin.resume()";
    writeFileSync(
      join(folder, "a-idle.test.js"),
      `test("waits", () => {}); // ${"It is longer, so it is first. ".repeat(20)}`,
    );
    writeFileSync(
      join(folder, "b-busy.test.js"),
      `import { spawn } from "node:child_process";
     test("starts a process", () => new Promise((done) => spawn(process.execPath, ["-e", "${burn}"]).stdout.on("data", done)), 0);`,
    );
    writeFileSync(
      join(folder, "vitest.config.mjs"),
      `import { cpuTimeReporter } from ${JSON.stringify(join(root, "test/support/cpu-time/reporter.ts"))};
     export default { test: { globals: true, pool: "threads", maxWorkers: 1, reporters: [cpuTimeReporter("times.txt")] } };`,
    );
    const { code, stderr } = await execute(
      process.execPath,
      [join(root, "node_modules/vitest/vitest.mjs"), "run"],
      { cwd: folder },
    );
    expect(code, stderr).toBe(0);
    expect(readFileSync(join(folder, "times.txt"), "utf8")).toMatch(
      /^ +[1-9]\d*\.\d s {2}b-busy\.test\.js$/m,
    );
  },
);
