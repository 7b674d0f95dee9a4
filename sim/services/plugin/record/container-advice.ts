/**
 * Suggests `--container` when the replay of a recording fails because this computer cannot run the recorded
 * database servers.
 */
import { ownCommand } from "../../../campaign/report/text/command-line.ts";
import { containerFlag } from "../../../engine/files/container.ts";
import { SystemFileError } from "../../../engine/registry/custom/own-system.ts";
import { findMissingServers } from "../../machine-file/fallbacks.ts";
import { readDefinition } from "../../machine-file/service-definition.ts";
import { servicesOf } from "../../machine-file/service-shape.ts";
import { ProgramError } from "../../nodejs/program/program-error.ts";
import { EXIT, type ExitCode } from "../../../cli/exit-code.ts";

interface Advice {
  readonly lines: readonly string[];
  readonly code: ExitCode;
}

/**
 * Returns the advice to use a container, or undefined if a container would not help.
 *
 * @param path the machine file's path, as the user would type it
 * @param next the subcommand and flags to run in the container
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
        `  ${ownCommand(...next, "--system", path, "--container")}`,
      ],
      // Exit successfully if a missing database server has no substitute. In that case the recording was
      // never replayed, so nothing has failed.
      code: missing.some(({ fallback }) => fallback === undefined) ? EXIT.ok : EXIT.violation,
    };
  } catch (error) {
    // Ignore errors in the machine file here, because the replay reports them.
    if (error instanceof SystemFileError || error instanceof ProgramError) return undefined;
    throw error;
  }
}
