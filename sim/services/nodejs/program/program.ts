/** A loaded program. Its code is compiled once, and each instance evaluates its own copy of the modules. */
import type { GivenFiles } from "../files/given-files.ts";
import type { Addressing } from "../net/addressing.ts";
import type { Commands } from "../process/commands.ts";
import { checkProgram } from "./check-program.ts";
import { codeOf, declaredFormat, isEsModule } from "./module-code.ts";
import type { LoadSettings, Modules } from "./module-access.ts";
import { projectFiles } from "./resolve/module-files.ts";

const [MAJOR = 0, MINOR = 0] = process.versions.node.split(".").map(Number);
/** Whether Node evaluates an ES entry module synchronously. Older versions evaluate it in a promise job. */
const RUNS_ES_MAIN_AT_ONCE = MAJOR > 26 || (MAJOR === 26 && MINOR >= 14);

export interface Program {
  /** The path of the entry file. */
  readonly file: string;
  /** Whether the entry file's `nextTick` callbacks run before its promise jobs, as in CommonJS. */
  readonly hasTicksFirst?: boolean;
  /** The module loading settings, which the program's worker threads also use. */
  readonly settings?: LoadSettings;
  readonly addressing?: Addressing | undefined;
  /** The absolute paths of folders that exist on the program's machine from the start. */
  readonly folders?: readonly string[] | undefined;
  readonly files?: GivenFiles | undefined;
  readonly commands?: Commands | undefined;
  /** @returns the entry file's exports, once all modules are evaluated, including top-level awaits */
  start(modules: Modules): Promise<object>;
}

/**
 * @param file the absolute path of the entry file
 * @param env the environment variables that the program will start with
 * @throws ProgramError
 */
export async function loadProgram(
  file: string,
  settings: LoadSettings = {},
  env: Readonly<Record<string, unknown>> = {},
): Promise<Program> {
  checkProgram(file, settings, env);
  const main = projectFiles.realPath(file);
  const hasTicksFirst =
    !isEsModule(projectFiles, main, codeOf(projectFiles, main)) ||
    (RUNS_ES_MAIN_AT_ONCE && declaredFormat(projectFiles, main) === "module");
  return { file, hasTicksFirst, settings, start: (modules) => modules.runMain(file, settings) };
}
