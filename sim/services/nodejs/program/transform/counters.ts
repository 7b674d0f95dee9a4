import { WRITE } from "../../../../engine/contract/code-coverage.ts";
import { tryParse } from "../../../../engine/files/syntax.ts";
import { instrument, type Instrumented } from "../../../../engine/instrument/counters.ts";
import { IMPORT } from "./script.ts";
import { isWriteStatement } from "./write-statements.ts";

/** Adds coverage counters to a program's module. Returns null for syntax errors, which the loader reports. */
export function addCounters(text: string): Instrumented | null {
  const parsed = tryParse("counted.js", text);
  if (parsed === null) return null;
  return instrument(text, parsed.program, {
    runtime: IMPORT,
    statementName: (node) => (isWriteStatement(node) ? WRITE : ""),
  });
}
