import { createHmac, timingSafeEqual } from "node:crypto";

/** The cluster's secret, or the two secrets that a node knows during a rotation. */
export type Secret = string | { readonly current: string; readonly previous: string };

/** The previous secret comes first, because every node knows it until the rotation ends. */
export function secretsOf(secret: Secret): readonly [string] | readonly [string, string] {
  return typeof secret === "string" ? [secret] : [secret.previous, secret.current];
}

/**
 * Shows that its maker knows the secret, to whoever knows it too, and does not reveal it: HMAC-SHA-256 (RFC 2104) of the role and of
 * everything that both sides have said. Each side has put a number into that which was never used before, so a proof that was
 * overheard is worth nothing, neither again nor in the other direction.
 */
export function prove(secret: string, role: "caller" | "called", said: readonly string[]): string {
  return createHmac("sha256", secret)
    .update([role, ...said].join("\n"))
    .digest("hex");
}

export function isProof(given: string, expected: string): boolean {
  const [a, b] = [given, expected].map((text) => new TextEncoder().encode(text)) as [Uint8Array, Uint8Array];
  return a.length === b.length && timingSafeEqual(a, b);
}
