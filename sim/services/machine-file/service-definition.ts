/**
 * Loads a machine file. The file may import npm clients and connect them at load time, so it is never run
 * directly. It runs on an isolated simulated machine instead.
 */
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import { packageFile } from "../../engine/files/package-files.ts";
import { suspendGuards } from "../../engine/kernel/guards.ts";
import { createMachines } from "../nodejs/machines.ts";
import { ownPlace } from "../nodejs/program/places.ts";
import { loadProgram, type Program } from "../nodejs/program/program.ts";
import { takeTurn } from "../../engine/run/turn.ts";
import { SystemFileError } from "../../engine/registry/custom/own-system.ts";
import { resolve } from "../nodejs/host/paths.ts";
import { missingRecording } from "./missing-recording.ts";

/** The entry points of this package that a machine file may import, mapped to their bundle names. */
const GIVEN = { "cache-sim/node": "node", "cache-sim/system": "system" };

export interface Definition {
  readonly module: object;
  readonly program: Program;
}

/**
 * The simulated time allowed for loading. It is enough for top-level awaits that do not depend on another
 * machine.
 */
const LOADING_US = 60_000_000;

/** @throws SystemFileError when the file cannot be run */
export async function readDefinition(file: string): Promise<Definition> {
  const path = resolve(file);
  const given: Record<string, object> = {};
  for (const [name, built] of Object.entries(GIVEN))
    given[name] = (await import(packageFile(`dist/bundle/${built}.js`).href)) as object;
  const program = await loadProgram(path, { given, isHarness: true });
  return takeTurn(async () => {
    const restoreGuards = suspendGuards();
    const machines = createMachines({ programs: { [CLIENTS]: program } });
    const { kernel, instances, endings } = machines;
    try {
      await kernel.run(LOADING_US);
      const [ending] = endings;
      if (ending?.error !== undefined) {
        const isMissing = (ending.error as NodeJS.ErrnoException | null)?.code === "ENOENT";
        throw new SystemFileError(
          (isMissing && missingRecording(file)) || `${file}: ${failure(ending.error)}`,
        );
      }
      if (ending !== undefined && ending.code !== 0) {
        throw new SystemFileError(`${file}: it ended with code ${ending.code} while it was loaded`);
      }
      const module = await instances.get(CLIENTS)?.exports;
      return { module: module ?? {}, program };
    } finally {
      machines.stop();
      restoreGuards();
    }
  });
}

function failure(error: unknown): string {
  if (!(error instanceof Error)) return `it threw ${String(error)} while it was loaded`;
  const { code, path = "" } = error as NodeJS.ErrnoException;
  if (code === "ENOENT" && path.includes("/.cache-sim/"))
    return `it reads ${path.slice(path.lastIndexOf(".cache-sim/"))}, which git ignores and this checkout lacks: copy it here (in CI, from a secret), or give init the same answers again`;
  const place = ownPlace(error.stack ?? "");
  const where = place === undefined ? "" : ` at ${place}`;
  return `it threw ${error.name}${where} while it was loaded: ${error.message.split("\n")[0]}`;
}
