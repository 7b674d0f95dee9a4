/**
 * Checks a program's own files for syntax errors and missing imports up front, since these would make every
 * run fail.
 */
import { errorCode } from "../coded-error.ts";
import { codeOf, isOwnCode } from "./module-code.ts";
import { isProvided } from "./modules.ts";
import type { LoadSettings } from "./module-access.ts";
import { parseNodeOptions } from "./node-options.ts";
import { writtenPlace } from "./places.ts";
import { ProgramError, requireFile } from "./program-error.ts";
import { adviceOnMissing } from "./resolve/missing-module.ts";
import { projectFiles } from "./resolve/module-files.ts";
import { packageAround } from "./resolve/packages.ts";
import { isPath, resolveInProject } from "./resolve/resolve.ts";
import { without } from "../../../engine/kernel/collections.ts";

/** @throws ProgramError */
export function checkProgram(
  file: string,
  settings: LoadSettings,
  env: Readonly<Record<string, unknown>>,
): void {
  requireFile(file);
  try {
    packageAround(projectFiles, file);
    const parsed = parseNodeOptions(env["NODE_OPTIONS"]?.toString());
    const options = without(parsed, "flags", "unhandledRejections");
    const main = projectFiles.realPath(file);
    codeOf(projectFiles, main);
    // Node options and `NODE_PATH` can change how imports resolve, so check imports only if neither is set.
    if (Object.values(options).flat().length === 0 && !("NODE_PATH" in env)) checkImports(main, settings);
  } catch (error) {
    throw explainLoading(file, error);
  }
}

function checkImports(main: string, settings: LoadSettings): void {
  const replaced = Object.keys(settings.substitutes?.packages ?? {});
  const files = new Set([main]);
  for (const file of files) {
    const code = codeOf(projectFiles, file);
    for (const { specifier, position } of code.kind === "script" ? [] : code.shape.requests) {
      const isUrl = /[:?%]|.#/.test(specifier);
      if (
        isUrl ||
        isProvided(specifier, settings) ||
        replaced.some((name) => `${specifier}/`.startsWith(`${name}/`))
      )
        continue;
      const found = resolveInProject(specifier, file);
      if (found === null) {
        throw new ProgramError(
          isPath(specifier)
            ? `${writtenPlace(file, position)}: Could not resolve '${specifier}'`
            : `${file}: there is no module ${specifier}: ${adviceOnMissing(specifier, file)}`,
        );
      }
      if (isOwnCode(found)) files.add(found);
    }
  }
}

export function explainLoading(file: string, error: unknown): ProgramError {
  if (errorCode(error) === "ERR_INVALID_PACKAGE_CONFIG") {
    return new ProgramError(`${file}: the package.json next to it, or in a folder above, is not valid JSON`);
  }
  const { message } = error as Error;
  return new ProgramError(message.startsWith("/") ? message : `${file}: ${message}`, { cause: error });
}
