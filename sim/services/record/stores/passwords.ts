/**
 * Captures database password candidates. Drivers do not send passwords in clear, but they do pass them to
 * `node:crypto`, so we keep its latest short inputs in memory. A candidate is accepted only if it reproduces
 * the login proof that the program sent.
 */
import { isUtf8 } from "node:buffer";
import crypto from "node:crypto";
import type { Candidates } from "../../databases/live/login-watch.ts";
import { lookBefore } from "../look-before.ts";

const [LENGTH_MAX, COUNT_MAX] = [1024, 128];

export function watchCrypto(): () => Candidates {
  const [keys, hashed] = [new Set<string>(), new Set<string>()];
  const keep = (latest: Set<string>, at: number) => (_: unknown, args: unknown[]) => {
    const text = textOf(args[at]);
    if (text === undefined) return;
    latest.delete(text);
    if (latest.add(text).size > COUNT_MAX) latest.delete(latest.values().next().value as string);
  };
  const subtle = Object.getPrototypeOf(crypto.webcrypto.subtle) as object;
  lookBefore(crypto, "pbkdf2", keep(keys, 0));
  lookBefore(crypto, "pbkdf2Sync", keep(keys, 0));
  lookBefore(crypto, "createHmac", keep(keys, 1));
  lookBefore(subtle, "importKey", keep(keys, 1));
  lookBefore(Object.getPrototypeOf(crypto.createHash("sha256")) as object, "update", keep(hashed, 0));
  lookBefore(crypto, "hash", keep(hashed, 1));
  lookBefore(subtle, "digest", keep(hashed, 1));
  return () => ({ keys: [...keys].toReversed(), hashed: [...hashed].toReversed() });
}

function textOf(value: unknown): string | undefined {
  if (typeof value === "string") return value.length <= LENGTH_MAX ? value : undefined;
  if (!ArrayBuffer.isView(value) || value.byteLength > LENGTH_MAX) return undefined;
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  return isUtf8(bytes) ? bytes.toString() : undefined;
}
