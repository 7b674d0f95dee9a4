import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readDocument } from "../../sim/campaign/search/document/load-document.ts";

/** A statement may have two lines. */
const LINES_AROUND = 2;

/**
 * The findings of a JSON report whose line is neither a part of a repair nor next to one, each with that line.
 *
 * @param repair matches the lines that the repairs change
 */
export function farFromRepairs(report: string, cwd: string, repair: RegExp): string[] {
  return (readDocument(report).findings ?? []).flatMap(({ summary, diagnosis }) => {
    const { file, line = 0 } = diagnosis?.source ?? {};
    const lines = file === undefined ? [] : readFileSync(join(cwd, file), "utf8").split("\n");
    const near = lines.slice(Math.max(0, line - 1 - LINES_AROUND), line + LINES_AROUND);
    return near.some((each) => repair.test(each)) ? [] : `${file}:${line} ${summary}`;
  });
}
