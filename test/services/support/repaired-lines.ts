import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readDocument } from "../../../sim/campaign/search/document/load-document.ts";

/** A finding may point this many lines away from the repair, because a statement can span several lines. */
const LINES_AROUND = 2;

/**
 * Returns the findings of a JSON report that point to a source line far from every repaired line.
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
