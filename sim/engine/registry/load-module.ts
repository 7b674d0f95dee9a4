import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import * as nodeModule from "node:module";
import { resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { SubjectFileError } from "../contract/subject-file.ts";
import { builtModule } from "../files/package-files.ts";
import * as hooks from "./own-modules/module-hooks.ts";

/** The type of `module.registerHooks`, which exists since Node 22.15. */
type RegisterHooks = (hooks: { readonly resolve: unknown; readonly load: unknown }) => void;

let areInUse = false;

const CHECK_MS = 10_000;

/**
 * Loads the module of a policy file in TypeScript or JavaScript. Types are removed without being checked.
 *
 * @throws SubjectFileError
 */
export async function loadSubjectModule(file: string): Promise<object> {
  const path = resolve(file);
  if (!existsSync(path)) {
    throw new SubjectFileError(`${file}: there is no such file; paths start at ${process.cwd()}`);
  }
  const { href } = pathToFileURL(path);
  useModuleHooks();
  try {
    return (await import(href)) as object;
  } catch (error) {
    throw new SubjectFileError(explainImport(file, path, href, error));
  }
}

function explainImport(file: string, path: string, href: string, thrown: unknown): string {
  if (!(thrown instanceof Error)) return `${file}: it threw ${String(thrown)} while it was loaded`;
  const [message = ""] = thrown.message.split("\n");
  const where = `${file}${lineIn(thrown.stack ?? "", path, href)}`;
  if (thrown instanceof SyntaxError) {
    const stack = where === file ? checkSyntax(path) : "";
    return `${where}${lineIn(stack, path, href)}: syntax error: ${message}`;
  }
  return `${where}: it threw ${thrown.name} while it was loaded: ${message}`;
}

/**
 * Returns the output of `node --check`, which has the line number that an imported module's SyntaxError
 * lacks.
 */
function checkSyntax(path: string): string {
  return spawnSync(process.execPath, ["--check", path], { encoding: "utf8", timeout: CHECK_MS }).stderr ?? "";
}

/** The first place in the file that the stack names, as `:line` or `:line:column`. */
function lineIn(stack: string, path: string, href: string): string {
  for (const name of [href, path, fileURLToPath(href)]) {
    const from = stack.indexOf(`${name}:`);
    const place = from < 0 ? null : /^:\d+(?::\d+)?/.exec(stack.slice(from + name.length));
    if (place !== null) return place[0];
  }
  return "";
}

/** Makes this thread read the user's own modules with `module-hooks.ts`. */
function useModuleHooks(): void {
  if (areInUse) return;
  areInUse = true;
  const { registerHooks } = nodeModule as { readonly registerHooks?: RegisterHooks };
  if (registerHooks === undefined) nodeModule.register(builtModule("module-hooks"));
  else registerHooks(hooks);
}
