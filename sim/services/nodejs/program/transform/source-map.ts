/** The source map with which a debugger shows a file as it was written. */
import { pathToFileURL } from "node:url";
import { decode, encode, type SourceMapSegment } from "@jridgewell/sourcemap-codec";
import { type Edited, editedColumn } from "./edits.ts";

export interface Source {
  readonly file: string;
  readonly written: string;
  /** From the compiler, if the file is TypeScript. */
  readonly mappings?: string;
}

/** Empty for JavaScript that brings its own map, which still fits since no line has moved. */
export function sourceMapComment({ file, written, mappings }: Source, shifts: Edited["shifts"]): string {
  if (mappings === undefined && /^\/\/# sourceMappingURL=/m.test(written)) return "";
  const lines = mappings === undefined ? written.split("\n").map(mapToItself) : decode(mappings);
  for (const [line, segments] of lines.entries()) {
    for (const segment of segments) segment[0] = editedColumn(shifts, [line + 1, segment[0] + 1]) - 1;
  }
  const map = {
    version: 3,
    sources: [pathToFileURL(file).href],
    sourcesContent: [written],
    names: [],
    mappings: encode(lines.map((line) => line.map((segment) => segment.slice(0, 4) as SourceMapSegment))),
  };
  return `//# sourceMappingURL=data:application/json;base64,${Buffer.from(JSON.stringify(map)).toString("base64")}\n`;
}

function mapToItself(text: string, line: number): SourceMapSegment[] {
  return [...text.matchAll(/\w+|\S/g)].map(({ index }) => [index, 0, line, index]);
}
