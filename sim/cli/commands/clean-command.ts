import { existsSync } from "node:fs";
import { count } from "../../campaign/report/text/units.ts";
import { CACHE_VARIABLE } from "../../engine/files/disk-cache-settings.ts";
import { cacheFolder, removeOldest } from "../../engine/files/disk-cache.ts";
import { type CliContext, toAction, printText } from "../context.ts";
import { EXIT, type ExitCode } from "../exit-code.ts";
import { UsageError } from "../usage-error.ts";

async function clean({ process }: CliContext): Promise<ExitCode> {
  const folder = cacheFolder();
  if (folder === null)
    throw new UsageError(`the cache is switched off: leave out --no-cache, and unset ${CACHE_VARIABLE}`);
  try {
    const freedBytes = existsSync(folder) ? removeOldest(folder, 0) : 0;
    printText(process.stdout, `${folder}: ${count(Math.ceil(freedBytes / 1e6))} MB deleted`);
    return EXIT.ok;
  } catch (error) {
    throw new UsageError(`cannot empty ${folder}: ${(error as Error).message}`);
  }
}

export default toAction(clean);
