import { readFileSync } from "node:fs";
import { tryOr } from "../kernel/try-or.ts";

/** Reads a file as UTF-8. Returns an empty text if the file is missing or cannot be read. */
export function readOrEmpty(file: string): string {
  return tryOr(() => readFileSync(file, "utf8"), "");
}
