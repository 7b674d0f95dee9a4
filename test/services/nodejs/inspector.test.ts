import { join } from "node:path";
import { expect, test } from "vitest";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import { loadProgram } from "../../../sim/services/nodejs/program/program.ts";
import { writeProject } from "../../support/project.ts";

test("an inspector Session can be created, but connect() throws", async () => {
  const code =
    'const session = new (require("inspector").Session)(); console.log("made"); session.connect();';
  const program = await loadProgram(join(writeProject({ "main.cjs": code }), "main.cjs"));
  const machines = createMachines({ programs: { n1: program } });
  await machines.kernel.run(1000);
  machines.stop();
  expect(machines.written[0]?.text).toBe("made\n");
  expect(String(machines.endings[0]?.error)).toContain("inspector.Session.connect cannot be simulated");
});
