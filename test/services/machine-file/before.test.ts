import { join } from "node:path";
import { expect, test } from "vitest";
import { loadPrograms } from "../../../sim/services/machine-file/load-machines.ts";
import { machinesOf } from "../../../sim/services/machine-file/service-machines.ts";
import type { ServiceProgram } from "../../../sim/services/machine-file/service-system.ts";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import { defined } from "../../support/defined.ts";
import { projectOf } from "../../support/user-project.ts";

const FILES = {
  "tools/step.js": `const { A, B } = process.env;
    setTimeout(() => {
      require("node:fs").appendFileSync("/var/lib/notes/log", [A, B, require("node:path").basename(process.cwd()) === "tools"] + ";");
      process.exit(Number(process.argv[2]));
    }, 100);
    require("node:net").createServer().listen(80);`,
  "main.js": `require("node:net").createServer().listen(80, () => console.log(require("node:fs").readFileSync("/var/lib/notes/log", "utf8"), process.env.B));`,
};

/** Starts it twice on one machine. */
async function run(before: readonly ServiceProgram[]) {
  const file = join(projectOf(FILES), "api.sim.ts");
  const api = { program: "./main.js", folders: ["/var/lib/notes"], before };
  const programs = await loadPrograms(file, machinesOf(file, { machines: { api }, operations: {} }));
  const machines = createMachines({ programs: { api: defined(programs.get("api")) }, env: { A: "a" } });
  await machines.kernel.run(1_000_000);
  machines.world.machine("api").exit();
  machines.world.restart("api");
  await machines.kernel.run(2_000_000);
  machines.stop();
  return {
    printed: machines.written.map(({ text }) => text),
    codes: machines.endings.map(({ code }) => code),
  };
}

test("a machine's pre-start programs run in order at each start and share its disk", async () => {
  const steps = [
    { program: "./tools/step.js", args: ["0"], env: { B: "b" } },
    { program: "./tools/step.js", args: ["0"], cwd: "./tools" },
  ];
  const once = "a,b,false;a,,true;";
  expect(await run(steps)).toEqual({
    printed: [`${once} undefined\n`, `${once}${once} undefined\n`],
    codes: [],
  });
});

test("a failing pre-start program aborts the machine's start with its exit code", async () => {
  const line = 'step.js of "before" ended with code 3\n';
  expect(await run([{ program: "./tools/step.js", args: ["3"] }])).toEqual({
    printed: [line, line],
    codes: [3, 3],
  });
});
