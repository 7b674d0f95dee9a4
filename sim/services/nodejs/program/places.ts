/**
 * Maps stack traces from transformed TypeScript and ES modules back to the lines and columns that the user
 * wrote.
 */
import { SourceMap, type SourceMapping, type SourceMapPayload } from "node:module";
import { type Replacement, replaceMethod } from "../replacement.ts";
import { type Edited, originalColumn } from "../../../engine/instrument/edits.ts";
import type { Position } from "../../../engine/files/syntax.ts";
import { fromPortable, portableFrame, portablePath } from "../host/paths.ts";
import { runningInstance } from "../program-instance.ts";

interface Places {
  readonly shifts: Edited["shifts"];
  readonly mappings: string | undefined;
  /** The column shifts caused by coverage counters, which are inserted before all other edits. */
  readonly counterShifts?: Edited["shifts"] | undefined;
  decoded?: SourceMap;
}

/** The position mappings of every file that any program has loaded. */
export const placesByFile = new Map<string, Places>();

/** Maps a position in compiled JavaScript to the original source, and formats it as `file:line:column`. */
export const writtenPlace = (file: string, position: Position): string =>
  [file, ...inSource(file, position)].join(":");

/** Returns the position of a stack frame in the original source. */
export function writtenPosition(frame: NodeJS.CallSite): Position {
  const [file, line] = [frame.getFileName() ?? "", frame.getLineNumber() ?? 1];
  return inSource(file, [
    line,
    originalColumn(placesByFile.get(file)?.shifts ?? [], [line, frame.getColumnNumber() ?? 1]),
  ]);
}

function inSource(file: string, [line, counted]: Position): Position {
  const position: Position = [
    line,
    originalColumn(placesByFile.get(file)?.counterShifts ?? [], [line, counted]),
  ];
  const entry = entryAt(file, position);
  return entry === null ? position : originalOf(entry);
}

/**
 * Maps a position in compiled JavaScript to the TypeScript source. Returns null for a line that the compiler
 * added.
 */
export function inTypeScript(file: string, position: Position): Position | null {
  const entry = entryAt(file, position);
  if (entry === null) return position;
  return entry.generatedLine === position[0] - 1 ? originalOf(entry) : null;
}

const originalOf = ({ originalLine = 0, originalColumn = 0 }: Partial<SourceMapping>): Position => [
  originalLine + 1,
  originalColumn + 1,
];

function entryAt(file: string, [line, column]: Position): Partial<SourceMapping> | null {
  const places = placesByFile.get(file);
  if (places?.mappings === undefined) return null;
  const payload: object = { version: 3, sources: [file], names: [], mappings: places.mappings };
  places.decoded ??= new SourceMap(payload as SourceMapPayload);
  return places.decoded.findEntry(line - 1, column - 1);
}

type Prepare = (error: Error, frames: readonly NodeJS.CallSite[]) => string;

const EVAL_ORIGIN = /(?<=\()\/.+?(?=:\d+:\d+\))/;

function describeFrame(frame: NodeJS.CallSite): string {
  const text = (frame as { toString(): string }).toString();
  const file = frame.getFileName() ?? "";
  const isOfRun = runningInstance() !== null;
  if (!placesByFile.has(file)) {
    if (!isOfRun) return text;
    return frame.isEval() ? text.replace(EVAL_ORIGIN, portablePath) : portableFrame(text);
  }
  const shown = isOfRun ? portablePath(file) : file;
  const [line, column] = [frame.getLineNumber() ?? 1, frame.getColumnNumber() ?? 1];
  return text.replace(`${file}:${line}:${column}`, () => [shown, ...writtenPosition(frame)].join(":"));
}

export const stackReplacement: Replacement = replaceMethod<Prepare>(
  Error,
  "prepareStackTrace",
  (original: Prepare | undefined) => (error, frames) =>
    [original?.(error, []) ?? Error.prototype.toString.call(error), ...frames.map(describeFrame)].join(
      "\n    at ",
    ),
);

const IN_STACK = /\n\s+at (?:async )?(?:[^\n]*? \()?(\/[^\n]+?):(\d+):(\d+)/g;

/** The frames of a printed stack that are in files of programs, innermost first. */
export function framesIn(stack: string): [file: string, ...Position][] {
  return [...stack.matchAll(IN_STACK)].flatMap(([, shown = "", line, column]) => {
    const file = fromPortable(shown);
    return placesByFile.has(file) ? [[file, Number(line), Number(column)]] : [];
  });
}

/** Returns the innermost stack location in the program's own code or, if there is none, in a package. */
export function ownPlace(stack: string): string | undefined {
  const places = framesIn(stack).map((frame) => frame.join(":"));
  return places.find((place) => !place.includes("/node_modules/")) ?? places[0];
}
