import { join } from "node:path";
import { expect } from "vitest";
import { execute, root } from "./cli.ts";
import { freePorts } from "./free-ports.ts";
import { writeProject } from "./project.ts";

/**
 * Runs the suite of `fixtures/hosts/fake-timers.mjs` on the bundle, in a test runner's own process.
 * @param header code that defines `runner`
 * @param args the arguments of Node.js that start the runner with a JSON report
 */
export async function expectFakeTimersToWork(header: string, args: readonly string[]): Promise<void> {
  const quoted = (path: string): string => JSON.stringify(join(root, path));
  const cwd = writeProject({
    "package.json": JSON.stringify({ jest: { transform: {} } }),
    "vitest.config.mjs":
      "export default { test: { globals: true, server: { deps: { external: [/bundle/] } } } };",
    "timers.test.mjs": `${header}
      import { defineTests } from ${quoted("test/fixtures/hosts/fake-timers.mjs")};
      runner.useFakeTimers();
      const library = await import(${quoted("dist/bundle/index.js")});
      runner.useRealTimers();
      defineTests(runner, library, ${JSON.stringify(await freePorts(7))});`,
  });
  const { code, stdout, stderr } = await execute(process.execPath, [...args, "--testTimeout=50000"], { cwd });
  expect(code, stdout + stderr).toBe(0);
  expect(JSON.parse(stdout)).toMatchObject({ numPassedTests: 18 });
}
