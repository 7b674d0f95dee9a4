import { nodeCrypto } from "../base/lazy-builtins.ts";

/** The cluster's secret, or the two secrets that a node knows during a rotation. */
export type Secret = string | { readonly current: string; readonly previous: string };

/** The previous secret comes first, because every node knows it until the rotation ends. */
export function secretsOf(secret: Secret): readonly [string] | readonly [string, string] {
  return typeof secret === "string" ? [secret] : [secret.previous, secret.current];
}

/**
 * Proves knowledge of the secret without revealing it: an HMAC-SHA-256 (RFC 2104) of the role and the
 * handshake transcript. Both sides put a fresh nonce in the transcript, so a captured proof cannot be
 * replayed or reflected back.
 */
export function prove(secret: string, role: "caller" | "called", transcript: readonly string[]): string {
  return nodeCrypto()
    .createHmac("sha256", secret)
    .update([role, ...transcript].join("\n"))
    .digest("hex");
}

export function isProof(given: string, expected: string): boolean {
  const [a, b] = [given, expected].map((text) => new TextEncoder().encode(text)) as [Uint8Array, Uint8Array];
  return a.length === b.length && nodeCrypto().timingSafeEqual(a, b);
}
