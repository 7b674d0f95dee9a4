import { join } from "node:path";
import { expect, test } from "vitest";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import { loadProgram } from "../../../sim/services/nodejs/program/program.ts";
import { folderOf } from "../../support/folder-of.ts";

test("loading and caching modules does not shift the offsets of a program's pooled buffers", async () => {
  // In Node.js 26, where a pool begins depends on its address.
  const folder = folderOf({
    "main.cjs": `const start = Buffer.from("a").byteOffset;
      require("./small.cjs"); require("./typed.ts"); console.log(Buffer.from("a").byteOffset - start);`,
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
  // Node rounds the first buffer up to 8 bytes.
  expect([await printed(), await printed()]).toEqual(["8\n", "8\n"]);
});
