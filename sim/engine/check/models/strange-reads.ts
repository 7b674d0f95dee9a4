import { isCompareAndSet, isPair } from "../formats/keyed-values.ts";
import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import type { Model } from "./model.ts";

/** Notices registers that are read as something that nobody writes, as a list or a map of several things at once. */
export interface StrangeReads {
  note(operation: RecordedOperation): void;
  /**
   * @param initial what is there in the beginning
   * @returns null when nothing is strange for such a model
   */
  problemFor(model: Model, initial: Data | undefined): HistoryProblem | null;
}

/** What a value is made of. Maps with other names are of another shape: who writes them apart changes parts of one. */
type Shape = "list" | "single" | `map ${string}`;

const READS: ReadonlySet<string> = new Set(["read", "get"]);

export function createStrangeReads(): StrangeReads {
  const written = new Set<Shape>();
  /** By shape: the line of the first read that returned it. */
  const read = new Map<Shape, number>();
  return {
    note({ f, input, output, line }) {
      if (READS.has(f)) {
        const shape = shapeOf(output);
        if (shape !== null && !read.has(shape)) read.set(shape, line);
      } else {
        const values = isCompareAndSet(f) && isPair(input) ? input : [input];
        for (const value of values) written.add(shapeOf(value) ?? "single");
      }
    },
    problemFor({ isRegister }, initial) {
      if (!isRegister) return null;
      for (const [shape, line] of read) {
        const isStrange = shape !== "single" && !written.has(shape) && shapeOf(initial ?? null) !== shape;
        if (isStrange) return shape === "list" ? listProblem(line) : mapProblem(line);
      }
      return null;
    },
  };
}

/** Null for nothing. */
function shapeOf(value: Data): Shape | null {
  if (value === null) return null;
  if (Array.isArray(value)) return "list";
  return typeof value === "object" ? `map ${Object.keys(value).sort().join(" ")}` : "single";
}

function listProblem(line: number): HistoryProblem {
  return new HistoryProblem(
    line,
    "a read returns a list, and nobody writes one: perhaps rows of a table, or several versions; say --model set if " +
      "these are the members of a set, or --model register if it is one value",
  );
}

function mapProblem(line: number): HistoryProblem {
  return new HistoryProblem(
    line,
    "a read returns a map, and nobody writes one with the same names: perhaps balances of accounts, or other rows that " +
      "change together, which are not judged here; say --model register if it is one value",
  );
}
