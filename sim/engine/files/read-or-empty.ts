import { readFileSync } from "node:fs";

/** Reads a file as UTF-8. Returns an empty text if the file is missing or cannot be read. */
export function readOrEmpty(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return "";
  }
}
