/**
 * Explains a missing recording. A machine file written by `record` refers to git-ignored files, which a new
 * checkout lacks.
 */
import { existsSync, readFileSync } from "node:fs";
import { dirname, hostPath, resolve } from "../nodejs/host/paths.ts";

/** Returns an error message with the remedy if the machine file refers to a recording that does not exist. */
export function missingRecording(file: string): string | undefined {
  const path = hostPath(resolve(file));
  const text = existsSync(path) ? readFileSync(path, "utf8") : "";
  const [folder] = /\.cache-sim\/[^/"'`\n]+\.recorded(?=\/)/.exec(text) ?? [];
  if (folder === undefined || existsSync(hostPath(resolve(dirname(file), folder)))) return undefined;
  const remedy = text.includes("recordedTests(")
    ? "runs your tests: npx cache-sim record -- npm test"
    : "starts your service: npx cache-sim record --send -- npm run dev";
  return `${file}: this machine file needs the recording ${folder}, which git ignores and this checkout lacks. Record again, with the command that ${remedy}`;
}
