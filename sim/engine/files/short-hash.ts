import { createHash } from "node:crypto";

/** The first `length` hexadecimal digits of the data's SHA-256 hash. */
export function shortHash(data: string | Uint8Array, length = 8): string {
  return createHash("sha256").update(data).digest("hex").slice(0, length);
}
