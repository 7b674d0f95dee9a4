import type { SourceLine } from "../../engine/contract/call.ts";
import { framesIn, placesByFile, writtenPosition } from "../nodejs/program/places.ts";
import { originalPlaces } from "./source-maps.ts";
import { commandFolder, relative } from "../nodejs/host/paths.ts";
import { memoized } from "../../engine/kernel/collections.ts";

/** The stack depth to capture, which must be enough to reach user code through an ORM and Node's streams. */
const FRAMES_MAX = 48;
const USER_FRAMES_MAX = 8;

// oxlint-disable-next-line typescript/unbound-method
const { captureStackTrace } = Error;
const asFrames = (_error: Error, frames: NodeJS.CallSite[]): unknown => frames;

type Frame = NodeJS.CallSite & { isAsync(): boolean };

/** The stack frames of the callers of `callee`, or none if the program has made stack capture impossible. */
export function framesAbove(callee: (...args: never[]) => unknown): readonly Frame[] {
  const before = [Reflect.get(Error, "prepareStackTrace"), Error.stackTraceLimit];
  const holder: { stack?: unknown } = {};
  Reflect.set(Error, "prepareStackTrace", asFrames);
  Reflect.set(Error, "stackTraceLimit", FRAMES_MAX);
  try {
    captureStackTrace(holder, callee);
    return Array.isArray(holder.stack) ? (holder.stack as Frame[]) : [];
  } finally {
    Reflect.set(Error, "prepareStackTrace", before[0]);
    Reflect.set(Error, "stackTraceLimit", before[1]);
  }
}

const CAUSES_MAX = 4;

/**
 * The innermost line of user code in an error's stack. Follows `cause`, because a library may have wrapped
 * the original error.
 */
export function thrownAt(error: unknown, depth = 0): Pick<SourceLine, "file" | "line"> | null {
  if (!(error instanceof Error) || depth > CAUSES_MAX) return null;
  for (const [file, ...position] of framesIn(String(error.stack))) {
    if (file.includes("/node_modules/")) continue;
    const original = originalPlaces(file)(...position);
    if (!original.file.includes("node_modules/"))
      return { file: relative(commandFolder(), original.file), line: original.line };
  }
  return thrownAt(error.cause, depth + 1);
}

/** Captures the stack frames that belong to the user's code, including async callers. */
export class UserStacks {
  private readonly lines = new Map<string, SourceLine>();
  private readonly maps = new Map<string, ReturnType<typeof originalPlaces>>();

  /**
   * Captures the user's frames above `callee`. Returns null unless the user's code is on the synchronous
   * stack.
   */
  capture(
    callee: (...args: never[]) => unknown,
  ): { readonly stack: SourceLine[]; readonly isInLibrary: boolean } | null {
    const stack: SourceLine[] = [];
    let isInLibrary = false;
    for (const frame of framesAbove(callee)) {
      const file = frame.getFileName() ?? "";
      const line =
        placesByFile.has(file) && !file.includes("/node_modules/") ? this.lineOf(file, frame) : null;
      // Check the source-mapped path too, because a bundle contains its libraries in the same file.
      if (line !== null && !line.file.includes("node_modules/")) {
        if (stack.length === 0 && frame.isAsync()) return null;
        if (stack.push(line) === USER_FRAMES_MAX) break;
      } else if (stack.length === 0 && file !== "" && file !== "node:internal/promise_hooks")
        isInLibrary = true;
    }
    return stack.length === 0 ? null : { stack, isInLibrary };
  }

  private lineOf(file: string, frame: Frame): SourceLine {
    const key = `${file}:${frame.getLineNumber()}:${frame.getColumnNumber()}`;
    return memoized(this.lines, key, () => {
      const placeOf = memoized(this.maps, file, () => originalPlaces(file));
      const { file: original, line, column } = placeOf(...writtenPosition(frame));
      return {
        file: relative(commandFolder(), original),
        line,
        column,
        function: frame.getFunctionName() || null,
      };
    });
  }
}
