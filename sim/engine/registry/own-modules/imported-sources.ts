import { readFileSync, realpathSync } from "node:fs";
import { fileURLToPath, pathToFileURL } from "node:url";
import { tryOr } from "../../kernel/try-or.ts";
import { writtenFile } from "./module-hooks.ts";

/** A pattern is used instead of a parser, because the files may have syntax errors. */
const RELATIVE_IMPORT =
  /^(?!\s*(?:\/\/|\*|import type\b)).*?\b(?:from|import|require)\s*\(?\s*["'](\.\.?\/[^"']+)["']/gm;

/** The text of a module and of all that it imports by relative paths, directly or not, keyed by path. */
export function importedSources(entry: string): Map<string, string> {
  const sources = new Map<string, string>();
  const paths = new Set([realpathSync(entry)]);
  for (const path of paths) {
    const text = /\.[cm]?[jt]s$/.test(path) ? tryOr(() => readFileSync(path, "utf8"), null) : null;
    if (text === null) continue;
    sources.set(path, text);
    const { href } = pathToFileURL(path);
    for (const [, specifier = ""] of text.matchAll(RELATIVE_IMPORT))
      paths.add(fileURLToPath(writtenFile(specifier, href) ?? new URL(specifier, href)));
  }
  return sources;
}
