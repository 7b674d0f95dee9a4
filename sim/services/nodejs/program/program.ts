/** A program as each of its instances runs it: compiled once, with modules of its own each time. */
import type { Addressing } from "../net/addressing.ts";
import { checkProgram } from "./check-program.ts";
import { codeOf, isEsModule } from "./module-code.ts";
import type { LoadSettings, Modules } from "./modules.ts";
import { projectFiles } from "./resolve/module-files.ts";

export interface Program {
  /** Where it begins, its path. */
  readonly file: string;
  /** Whether it begins with a CommonJS module, whose ticks come before its promise jobs; with an ES module they come after. */
  readonly isCommon?: boolean;
  /** Its threads load their modules with the same. */
  readonly settings?: LoadSettings;
  readonly addressing?: Addressing | undefined;
  /** @returns what it exports, when its modules are evaluated, top-level awaits included */
  start(modules: Modules): Promise<object>;
}

/**
 * @param file its path, absolute
 * @param env what it will be started with
 * @throws ProgramError
 */
export async function loadProgram(
  file: string,
  settings: LoadSettings = {},
  env: Readonly<Record<string, unknown>> = {},
): Promise<Program> {
  checkProgram(file, settings, env);
  const main = projectFiles.realPath(file);
  const isCommon = !isEsModule(projectFiles, main, codeOf(projectFiles, main));
  return { file, isCommon, settings, start: (modules) => modules.runMain(file, settings) };
}
