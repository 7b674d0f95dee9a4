/** What the threads of a process must agree on for `disk-cache.ts`. A thread imports this before it starts others. */
import { randomUUID } from "node:crypto";
import { rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

/** `off`, or the folder below which entries are kept. */
export const CACHE_VARIABLE = "CACHE_SIM_CACHE";

const NAME = "cache-sim-entries";

/** For entries that end with this process. It is made when the first is written. */
export const TEMPORARY_FOLDER = (getEnvironmentData(NAME) as string | undefined) ?? chooseFolder();

function chooseFolder(): string {
  const folder = resolve(tmpdir(), `${NAME}-${randomUUID()}`);
  setEnvironmentData(NAME, folder);
  process.once("exit", () => {
    try {
      rmSync(folder, { recursive: true, force: true });
    } catch {
      // An error here would change the exit code.
    }
  });
  return folder;
}
