import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { loadProgram } from "../../../sim/services/nodejs/program/program.ts";
import { writeProject } from "../../support/project.ts";
import { printedBy } from "../support/printed-by.ts";

/** The first rejection has a listener, and the second has none. */
const PROGRAM = `const seen = [];
  process.removeAllListeners("warning").on("warning", ({ message }) => /^Error: /.test(message) && seen.push("warning"));
  process.on("uncaughtException", ({ message }) => seen.push("uncaught " + message));
  process.once("unhandledRejection", ({ message }) => seen.push("unhandled " + message));
  process.on("exit", (code) => console.log(seen.join() + " " + code));
  Promise.reject(new Error("first"));
  setTimeout(() => Promise.reject(new Error("second")), 1);`;

test.each(["strict", "warn", "warn-with-error-code", "none"])(
  "--unhandled-rejections=%s works as in Node.js",
  async (mode) => {
    const file = join(writeProject({ "main.cjs": PROGRAM }), "main.cjs");
    const env = { NODE_OPTIONS: `--unhandled-rejections=${mode}` };
    const { stdout } = spawnSync(process.execPath, [file], { env, encoding: "utf8" });
    expect(stdout).toContain("unhandled first");
    expect(await printedBy({ n1: await loadProgram(file, {}, env) }, env)).toBe(stdout);
  },
);
