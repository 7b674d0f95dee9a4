import { createHash } from "node:crypto";

/** The first `length` hexadecimal digits of a text's SHA-256 hash. */
export function shortHash(text: string, length = 8): string {
  return createHash("sha256").update(text).digest("hex").slice(0, length);
}
