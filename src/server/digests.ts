import { createHash, timingSafeEqual } from "node:crypto";
import { bytesOf, type Text } from "./text.ts";

/** The SHA-1 digest that identifies a script, as in Redis. It is not used for security. */
export function sha1(text: Text): string {
  return createHash("sha1").update(bytesOf(text)).digest("hex");
}

/**
 * Compares in constant time. Both sides are hashed first, so that the timing does not reveal the secret's
 * length either.
 */
export function isSecret(given: Text, secret: string): boolean {
  const digestOf = (text: Text): Buffer => createHash("sha256").update(bytesOf(text)).digest();
  return timingSafeEqual(digestOf(given), digestOf(secret));
}
