/** Maps positions in the user's compiled JavaScript back to the original sources. */
import { readFileSync } from "node:fs";
import { SourceMap, type SourceMapping, type SourceMapPayload } from "node:module";
import type { SourceLine } from "../../engine/contract/call.ts";
import { dirname, resolve } from "../nodejs/host/paths.ts";
import { tryOr } from "../../engine/kernel/try-or.ts";

type Place = Omit<SourceLine, "function">;

const COMMENT = "//# sourceMappingURL=";

/**
 * Creates a position mapper for `file`. It returns positions unchanged if the file has no readable source
 * map.
 *
 * @param reach with `same line`, positions on a line without its own mapping are also returned unchanged
 */
export function originalPlaces(file: string, reach?: "same line"): (line: number, column: number) => Place {
  const found = tryOr(() => readMap(file), null);
  return (line, column) => {
    const entry = (found?.map.findEntry(line - 1, column - 1) ?? {}) as Partial<SourceMapping>;
    const { generatedLine, originalSource, originalLine = 0, originalColumn = 0 } = entry;
    const isAdded = reach !== undefined && generatedLine !== line - 1;
    if (found === null || isAdded || typeof originalSource !== "string" || originalSource.includes("://"))
      return { file, line, column };
    return {
      file: resolve(found.folder, originalSource),
      line: originalLine + 1,
      column: originalColumn + 1,
    };
  };
}

function readMap(file: string): { readonly map: SourceMap; readonly folder: string } | null {
  const last = readFileSync(file, "utf8").trimEnd().split("\n").at(-1) ?? "";
  if (!last.startsWith(COMMENT)) return null;
  const [name = "", inline] = last.slice(COMMENT.length).split(";base64,");
  const path = inline === undefined ? resolve(dirname(file), decodeURI(name)) : file;
  const text =
    inline === undefined
      ? readFileSync(path, "utf8")
      : new TextDecoder().decode(Uint8Array.from(atob(inline), (byte) => byte.charCodeAt(0)));
  const payload = JSON.parse(text) as SourceMapPayload;
  return { map: new SourceMap(payload), folder: resolve(dirname(path), payload.sourceRoot || ".") };
}
