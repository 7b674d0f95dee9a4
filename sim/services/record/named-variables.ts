/**
 * Finds the environment variables that a process may read, from the code and the configuration files that it
 * has loaded.
 */
import { readFileSync, statSync } from "node:fs";
import { tryOr } from "../../engine/kernel/try-or.ts";
import type { SeenProcess } from "./processes.ts";

const BYTES_MAX = { code: 64_000_000, configuration: 256_000 };
const IN_PACKAGE = /[\\/]node_modules[\\/]/;

/** Matches variable names in `env.name`, `env["name"]`, `settings.NAME`, `"NAME"` and `{ NAME } = env`. */
const NAME =
  /(?<=\benv(?:\??\.|\[["'`]))\w+|(?<=\w\.)[A-Z][A-Z\d_]+\b|(?<=["'])[A-Z]\w+(?=["'])|\b[A-Z][A-Z\d_]+(?= ?[,}:=])/g;
/** Matches the name prefix in `env["PG" + key]`, or in the equivalent template literal. */
const PREFIX = /(?<=\benv\[["'`])\w+(?=["'] ?\+|\$\{)/g;
/** The project's own code may also pass `"SHOP_"` to a library, or append `_URL` to a word. */
const OWN_PREFIX = /(?<=["'`^])[A-Z]\w*_(?=["'`/]|\$\{)/g;
const OWN_SUFFIX = /(?<=["'}])_[A-Z]\w*(?=["'`])/g;

function textOf(path: string, bytesMax: number): string {
  // A temporary file may have been deleted by now.
  const stats = tryOr(() => statSync(path), undefined);
  return stats?.isFile() === true && stats.size <= bytesMax
    ? tryOr(() => readFileSync(path, "latin1"), "")
    : "";
}

/** Returns a function that checks whether these processes' code or configuration mentions a variable name. */
export function variablesNamedBy(processes: readonly SeenProcess[]): (name: string) => boolean {
  const names = new Set<string>();
  const prefixes = new Set<string>();
  const suffixes = new Set<string>();
  const ownWords = new Set<string>();
  const collect = (found: Set<string>, text: string, pattern: RegExp): void =>
    text.match(pattern)?.forEach((each) => found.add(each));

  for (const path of new Set(processes.flatMap(({ code, launch }) => [...code, launch?.argv[0] ?? ""]))) {
    const text = textOf(path, BYTES_MAX.code);
    const isOwn = !IN_PACKAGE.test(path);
    if (!isOwn && !/env/i.test(text)) continue;
    collect(names, text, NAME);
    collect(prefixes, text, PREFIX);
    if (!isOwn) continue;
    collect(prefixes, text, OWN_PREFIX);
    collect(suffixes, text, OWN_SUFFIX);
    collect(ownWords, text.toUpperCase(), /\w+/g);
  }
  for (const { path, use, isLate } of processes.flatMap(({ files }) => files))
    if (use === "read" && !isLate) collect(names, textOf(path, BYTES_MAX.configuration), /\b[A-Z]\w+/g);

  return (name) =>
    names.has(name) ||
    [...prefixes].some((prefix) => name.startsWith(prefix)) ||
    [...suffixes].some((suffix) => name.endsWith(suffix) && ownWords.has(name.slice(0, -suffix.length)));
}
