/** Chooses the version of Node.js for jobs that test only the cache and its policies. */
import { join } from "node:path";
import { readOrEmpty } from "../../engine/files/read-or-empty.ts";
import { foldersAbove, repositoryRoot } from "./checkout.ts";

const OLDEST_SUPPORTED = 20;
/** The Node.js version that simulates the cache fastest. The results are the same on every version. */
const FASTEST = 26;

const FIRST_LINE = /^\s*([^#\s]+)/m;
const TOML_ENTRY = /^\s*node(?:js)?\s*=\s*["']?([^"'\n]+)/m;

/** The files that can pin a version, each with a pattern that captures it. */
const PINS: readonly (readonly [file: string, pattern: RegExp])[] = [
  [".nvmrc", FIRST_LINE],
  [".node-version", FIRST_LINE],
  [".tool-versions", /^\s*node(?:js)?\s+(\S+)/m],
  ["mise.toml", TOML_ENTRY],
  [".mise.toml", TOML_ENTRY],
  ["package.json", /"volta"\s*:\s*\{[^}]*"node"\s*:\s*"([^"]+)"/],
  ["package.json", /"runtime"\s*:[\s[]*\{[^}]*"version"\s*:\s*"([^"]+)"/],
  ["package.json", /"engines"\s*:\s*\{[^}]*"node"\s*:\s*"([^"]+)"/],
];

/**
 * @param runningMajor the fallback if the project's pin is not a single supported version, such as `lts/*` or
 * `20 || 22`
 */
export function nodeMajorForCache(cwd: string, runningMajor: number): number {
  const above = foldersAbove(cwd);
  const pin = above
    .slice(0, above.indexOf(repositoryRoot(cwd)) + 1)
    .flatMap((folder) =>
      PINS.flatMap(([file, pattern]) => pattern.exec(readOrEmpty(join(folder, file)))?.[1] ?? []),
    )
    .find((range) => !isOpenRange(range.trim()));
  if (pin === undefined) return FASTEST;
  const major = Number(/^[\^~=v]*(\d+)[.\dx*]*$/.exec(pin.trim())?.[1]);
  return major >= OLDEST_SUPPORTED ? major : runningMajor;
}

/** Whether a version range is only a minimum, such as `>=20.19`, and so pins nothing. */
function isOpenRange(range: string): boolean {
  return range === "*" || Number(/(?:^|\|\s*)>=?\s*v?(\d+)[.\dx]*$/.exec(range)?.[1]) < FASTEST;
}
