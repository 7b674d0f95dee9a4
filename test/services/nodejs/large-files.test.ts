import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { areUnchanged, lookAgain, withOwnInputs } from "../../../sim/services/nodejs/files/inputs.ts";
import { loadProgram } from "../../../sim/services/nodejs/program/program.ts";
import { writeProject } from "../../support/project.ts";
import { printedBy } from "../support/printed-by.ts";

const FILLER = "-".repeat(2_000_000);
const READ = `const fs = require("fs"), fd = fs.openSync(__dirname + "/large", "r+"), bytes = Buffer.alloc(4);
  const at = (position) => bytes.toString("latin1", 0, fs.readSync(fd, bytes, 0, 4, position));`;

test("a cached result depends only on the parts of a large file that the program read", async () => {
  const main = `${READ} console.log(at(0), at(2_000_006), at(3_000_000).length);`;
  const folder = writeProject({ large: `head${FILLER}tail`, "main.cjs": main });
  const app = await loadProgram(join(folder, "main.cjs"));
  const [printed, inputs] = await withOwnInputs(() => printedBy({ app }));
  expect(printed).toBe("head il 0\n");

  function holdsWith(content: string): boolean {
    writeFileSync(join(folder, "large"), content);
    lookAgain();
    return areUnchanged(inputs);
  }
  expect(holdsWith(`head${FILLER.replace("-", "+")}tail`)).toBe(true);
  expect(holdsWith(`HEAD${FILLER}tail`)).toBe(false);
  expect(holdsWith(`head${FILLER}taiL`)).toBe(false);
});

test("a program reads its own write to a large file after it has read a part", async () => {
  const main = `${READ} console.log(at(0)); fs.writeSync(fd, "E", 1); console.log(at(0), at(2_000_004));`;
  const folder = writeProject({ large: `head${FILLER}tail`, "main.cjs": main });
  expect(await printedBy({ app: await loadProgram(join(folder, "main.cjs")) })).toBe("head\nhEad tail\n");
});
