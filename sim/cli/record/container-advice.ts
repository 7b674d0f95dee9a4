/** What `record` says when its replay has failed on a computer that cannot run the recorded servers. */
import { commandLine } from "../../campaign/report/text/command-line.ts";
import { containerFlag } from "../../engine/files/container.ts";
import { SystemFileError } from "../../engine/registry/custom/own-system.ts";
import { findMissingServers } from "../../services/machine-file/fallbacks.ts";
import { readDefinition } from "../../services/machine-file/service-definition.ts";
import { servicesOf } from "../../services/machine-file/service-shape.ts";
import { ProgramError } from "../../services/nodejs/program/program-error.ts";
import { EXIT, type ExitCode } from "../exit-code.ts";

interface Advice {
  readonly lines: readonly string[];
  readonly code: ExitCode;
}

/**
 * @param path of the machine file, as the user would type it
 * @param next the command to run in the container, with its flags
 * @returns undefined if a container would not help
 */
export async function containerAdvice(path: string, next: readonly string[]): Promise<Advice | undefined> {
  if (containerFlag().length > 0) return undefined;
  try {
    const missing = findMissingServers(path, servicesOf(path, (await readDefinition(path)).module));
    if (missing.length === 0) return undefined;
    const names = missing.map(({ name }) => name).join(" and ");
    return {
      lines: [
        `The recording is kept. This computer cannot simulate the real ${names}, so continue in a container:`,
        `  ${commandLine(["npx", "cache-sim", ...next, "--system", path, "--container"])}`,
      ],
      // Without a fallback nothing was replayed, so nothing has failed.
      code: missing.some(({ fallback }) => fallback === undefined) ? EXIT.ok : EXIT.violation,
    };
  } catch (error) {
    // The replay reports what is wrong with the file.
    if (error instanceof SystemFileError || error instanceof ProgramError) return undefined;
    throw error;
  }
}
