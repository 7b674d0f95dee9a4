/** Says why a user's module could not be imported, and in which file and line. */
import { realpathSync } from "node:fs";
import { relative } from "node:path";
import { pathToFileURL } from "node:url";
import { createLocator, oxc } from "../../files/syntax.ts";
import { importedSources } from "./imported-sources.ts";

interface Place {
  readonly path: string;
  /** `line` or `line:column`. */
  readonly position: string;
}

export function explainImport(file: string, thrown: unknown): string {
  if (!(thrown instanceof Error)) return `${file}: it threw ${String(thrown)} while it was loaded`;
  const [message = ""] = thrown.message.split("\n");
  const sources = importedSources(file);
  const isSyntax = thrown.name === "SyntaxError";
  const place =
    placeInStack(thrown.stack ?? "", [...sources.keys()]) ??
    (isSyntax ? firstSyntaxError(sources) : undefined);
  const name = place === undefined || place.path === realpathSync(file) ? file : relative(".", place.path);
  const where = place === undefined ? name : `${name}:${place.position}`;
  return isSyntax
    ? `${where}: syntax error: ${message}`
    : `${where}: it threw ${thrown.name} while it was loaded: ${message}`;
}

/** The innermost place of the stack that is in one of the files. */
function placeInStack(stack: string, paths: readonly string[]): Place | undefined {
  for (const frame of stack.split("\n")) {
    const [, start = "", position = ""] = /^(.*?):(\d+(?::\d+)?)\)?$/.exec(frame) ?? [];
    const path = paths.find((each) => start.endsWith(each) || start.endsWith(pathToFileURL(each).href));
    if (path !== undefined) return { path, position };
  }
  return undefined;
}

/** Parses the files again, because Node's SyntaxError for an ES module names neither a file nor a line. */
function firstSyntaxError(sources: ReadonlyMap<string, string>): Place | undefined {
  for (const [path, text] of sources) {
    const [error] = oxc().parseSync(path, text, { showSemanticErrors: true }).errors;
    if (error === undefined) continue;
    // Earlier labels mark context, such as an opening bracket or the first of two declarations.
    const offset = Math.max(0, ...error.labels.map(({ start }) => start));
    return { path, position: createLocator(text)(offset).join(":") };
  }
  return undefined;
}
