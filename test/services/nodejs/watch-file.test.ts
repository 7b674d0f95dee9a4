import { join } from "node:path";
import { expect, test } from "vitest";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import { loadProgram } from "../../../sim/services/nodejs/program/program.ts";
import { writeProject } from "../../support/project.ts";

/**
 * Watches `src/file` every 100 ms for a minute. A change is printed with its time, and the sizes after and
 * before.
 */
async function watch(text: string) {
  const main = `const fs = require("fs"), at = (ms, work) => setTimeout(work, ms);
    const watcher = fs.watchFile("src/file", { interval: 100 }, (now, before) =>
      console.log(Date.now() % 60000, now.size, before.size));
    ${text}`;
  const folder = writeProject({ "main.cjs": main, "src/file": "1" });
  const machines = createMachines({ programs: { app: await loadProgram(join(folder, "main.cjs")) } });
  await machines.kernel.run(60_000_000);
  const isRunning = machines.endings.length === 0;
  machines.stop();
  const changes = machines.written.map((each) => each.text.trim());
  return { changes, isRunning, eventCount: machines.kernel.eventCount };
}

test("fs.watchFile on an unchanged file schedules no polling events, but keeps the program alive", async () => {
  const { changes, isRunning, eventCount } = await watch(`at(500, () => fs.writeFileSync("other", "1"))`);
  expect({ changes, isRunning }).toEqual({ changes: [], isRunning: true });
  expect(eventCount).toBeLessThan(10);
});

test.each([
  ["an append", `at(30_250, () => fs.appendFileSync("src/file", "2"))`, ["30300 2 1"]],
  ["a truncation", `at(250, () => fs.truncateSync("src/file"))`, ["300 0 1"]],
  ["a new mode", `at(250, () => fs.chmodSync("src/file", 0o600))`, ["300 1 1"]],
  [
    "two writes in one interval",
    `for (const ms of [210, 220]) at(ms, () => fs.appendFileSync("src/file", "2"))`,
    ["300 3 1"],
  ],
  [
    "a move of its folder, and the way back",
    `at(250, () => fs.renameSync("src", "old")); at(950, () => fs.renameSync("old", "src"))`,
    ["300 0 1", "1000 1 1"],
  ],
  [
    "a write by the listener",
    `watcher.once("change", () => fs.appendFileSync("src/file", "3")); at(250, () => fs.appendFileSync("src/file", "2"))`,
    ["300 2 1", "400 3 2"],
  ],
])("%s is reported at the next poll", async (_, text, changes) => {
  expect((await watch(text)).changes).toEqual(changes);
});

test.each([
  ["before", 240],
  ["after", 260],
])("a watcher that is stopped %s a change reports nothing, and lets the program end", async (_, ms) => {
  const text = `at(${ms}, () => fs.unwatchFile("src/file")); at(250, () => fs.appendFileSync("src/file", "2"))`;
  expect(await watch(text)).toMatchObject({ changes: [], isRunning: false });
});
