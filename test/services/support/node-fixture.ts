import { fileURLToPath } from "node:url";
import { loadProgram, type Program } from "../../../sim/services/nodejs/program/program.ts";

const programs = new Map<string, Promise<Program>>();

/** Loads a program from `test/fixtures/node`. Each program is loaded only once. */
export function fixture(name: string): Promise<Program> {
  let program = programs.get(name);
  if (program === undefined) {
    program = loadProgram(fileURLToPath(new URL(`../../fixtures/node/${name}`, import.meta.url)));
    programs.set(name, program);
  }
  return program;
}
