import { join } from "node:path";
import { expect, test } from "vitest";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import { loadProgram } from "../../../sim/services/nodejs/program/program.ts";
import { folderOf } from "../../support/folder-of.ts";

test("reading and caching its modules leaves no trace in the buffers of a program", async () => {
  const folder = folderOf({
    "main.cjs": `require("./small.cjs"); require("./typed.ts"); console.log(Buffer.from("a").byteOffset);`,
    "small.cjs": "exports.one = 1;",
    "typed.ts": "export const two: number = 2;",
  });
  const program = await loadProgram(join(folder, "main.cjs"));
  async function printed(): Promise<string> {
    const machines = createMachines({ programs: { api: program } });
    await machines.kernel.run(1_000_000);
    machines.stop();
    return machines.written.map(({ text }) => text).join("");
  }
  const first = await printed();
  expect(first).toMatch(/^\d+\n$/);
  expect(await printed()).toBe(first);
});
