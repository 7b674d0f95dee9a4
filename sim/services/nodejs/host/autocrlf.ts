/**
 * Detects files that git converted to CRLF (`core.autocrlf`), so that programs can read them as on a Linux
 * checkout.
 */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { basename, dirname } from "node:path/posix";
import { withoutPool } from "../../../engine/files/without-pool.ts";
import { memoized } from "../../../engine/kernel/collections.ts";
import { commandFolder, hostPath, isWindows } from "./paths.ts";

const checkouts = new Map<string, boolean>();
const convertedByFolder = new Map<string, ReadonlySet<string>>();

/**
 * Queries git, because some files, such as sample emails, are committed with CRLF. Skips git if the checkout
 * uses LF.
 */
export function isConvertedByGit(file: string): boolean {
  if (file.includes("/node_modules/") || !memoized(checkouts, commandFolder(), mayConvert)) return false;
  const folder = dirname(file);
  return memoized(convertedByFolder, folder, () => withoutPool(() => convertedIn(folder))).has(
    basename(file),
  );
}

function mayConvert(): boolean {
  const manifest = `${commandFolder()}/package.json`;
  return isWindows || (existsSync(manifest) && readFileSync(manifest, "utf8").includes("\r\n"));
}

/**
 * Lists the folder's files that have LF in git's index but CRLF on disk. See
 * https://git-scm.com/docs/git-ls-files, `--eol`.
 */
function convertedIn(folder: string): ReadonlySet<string> {
  const args = ["ls-files", "--eol", "-z", "--", ":(glob)*"];
  const { stdout } = spawnSync("git", args, { cwd: hostPath(folder), encoding: "utf8", maxBuffer: Infinity });
  const lines = (stdout ?? "").split("\0");
  return new Set(
    lines.flatMap((line) => /^i\/lf +w\/crlf +(?![^\t]*eol=crlf)[^\t]*\t(.*)/s.exec(line)?.[1] ?? []),
  );
}
