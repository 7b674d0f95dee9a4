/**
 * Resets Node's pools of HTTP parsers and buffer memory, so that a run cannot see what an earlier run left in
 * them.
 */
import { createRequire } from "node:module";
import { type Replacement, replaceMethod } from "../replacement.ts";

const { parsers } = createRequire(import.meta.url)("_http_common") as {
  readonly parsers: { readonly list: { close(): void }[] };
};

export function emptyPools(): void {
  for (const parser of parsers.list.splice(0)) parser.close();
  // Allocate until the current buffer pool is used up and Node starts a new one.
  const { buffer: old } = Buffer.allocUnsafe(1);
  let pool = old;
  while (pool === old) pool = Buffer.allocUnsafe(Buffer.poolSize >>> 3).buffer;
  new Uint8Array(pool).fill(0);
}

export const poolReplacements: readonly Replacement[] = ["allocUnsafe", "allocUnsafeSlow"].map((name) =>
  replaceMethod(
    Buffer,
    name,
    (allocate: (size: number) => Buffer) => (size: number) => allocate(size).fill(0),
  ),
);
