/**
 * Settings of `disk-cache.ts` that all threads of a process must share. A thread imports this file before it
 * starts other threads.
 */
import { randomUUID } from "node:crypto";
import { rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";
import { ignoringErrors } from "../kernel/try-or.ts";

/**
 * The environment variable that sets the parent folder of the disk store, or disables the store with `off`.
 */
export const CACHE_VARIABLE = "CACHE_SIM_CACHE";

const NAME = "cache-sim-entries";

/**
 * The folder for entries that last only as long as this process. It is created when the first one is written.
 */
export const TEMPORARY_FOLDER = (getEnvironmentData(NAME) as string | undefined) ?? chooseFolder();

function chooseFolder(): string {
  const folder = resolve(tmpdir(), `${NAME}-${randomUUID()}`);
  setEnvironmentData(NAME, folder);
  // Ignore a failure to remove the folder, because throwing here would change the exit code.
  process.once("exit", () => ignoringErrors(() => rmSync(folder, { recursive: true, force: true })));
  return folder;
}
