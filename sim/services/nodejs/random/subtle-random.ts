/** Implements the random operations of `crypto.subtle` with the run's seeded randomness. */
import crypto, { type KeyObject, type webcrypto } from "node:crypto";
import { curveOf, type Draw, signOnCurve } from "./curves.ts";
import { createPrivateKey } from "./keys.ts";
import { signWithSalt } from "./salted.ts";

interface Algorithm {
  readonly name: string;
  readonly length?: number;
  readonly namedCurve?: string;
  readonly modulusLength?: number;
  readonly hash?: string | { readonly name: string };
  readonly saltLength?: number;
}

/** The key usages that apply only to the public key of a pair. */
const PUBLIC_USAGES: ReadonlySet<string> = new Set(["verify", "encrypt", "wrapKey"]);
/** The block size of each hash, which is the default length of an HMAC key. */
const BLOCK_BYTES: Readonly<Record<string, number>> = {
  "SHA-1": 64,
  "SHA-256": 64,
  "SHA-384": 128,
  "SHA-512": 128,
};

export function createSubtleRandomness(draw: Draw) {
  const { subtle } = globalThis.crypto;

  function secretBytes({ name, length, hash }: Algorithm): number | null {
    if (name.startsWith("AES-")) return length === undefined ? null : length / 8;
    if (name !== "HMAC") return null;
    return length === undefined ? (BLOCK_BYTES[nameOf(hash)] ?? null) : Math.ceil(length / 8);
  }

  function privateKeyFor({ name, namedCurve = "", modulusLength = 0 }: Algorithm): KeyObject | null {
    if (name.startsWith("RSA")) return createPrivateKey(draw, "rsa", { modulusLength });
    if (name === "ECDSA" || name === "ECDH")
      return curveOf(namedCurve) === undefined ? null : createPrivateKey(draw, "ec", { namedCurve });
    return /^(?:Ed|X)(?:25519|448)$/.test(name) ? createPrivateKey(draw, name.toLowerCase(), {}) : null;
  }

  /**
   * Maps each private `CryptoKey` to its key material, which Node does not expose for a non-extractable key.
   */
  const secrets = new WeakMap<object, KeyObject>();

  async function importPair(
    secret: KeyObject,
    algorithm: Algorithm,
    extractable: boolean,
    usages: readonly webcrypto.KeyUsage[],
  ): Promise<webcrypto.CryptoKeyPair> {
    const publicDer = crypto.createPublicKey(secret).export({ format: "der", type: "spki" });
    const privateDer = secret.export({ format: "der", type: "pkcs8" });
    const isPublic = (usage: string): boolean => PUBLIC_USAGES.has(usage);
    const privateUsages = usages.filter((usage) => !isPublic(usage));
    const pair = {
      publicKey: await subtle.importKey("spki", publicDer, algorithm, true, usages.filter(isPublic)),
      privateKey: await subtle.importKey("pkcs8", privateDer, algorithm, extractable, privateUsages),
    };
    secrets.set(pair.privateKey, secret);
    return pair;
  }

  return {
    generateKey(
      given: Algorithm | string,
      extractable: boolean,
      usages: readonly webcrypto.KeyUsage[],
    ): Promise<unknown> | null {
      const algorithm = typeof given === "string" ? { name: given } : given;
      const size = secretBytes(algorithm);
      if (size !== null) return subtle.importKey("raw", draw(size), algorithm, extractable, [...usages]);
      const secret = privateKeyFor(algorithm);
      return secret === null ? null : importPair(secret, algorithm, extractable, usages);
    },

    sign(
      given: Algorithm | string,
      key: webcrypto.CryptoKey,
      data: ArrayBuffer | Uint8Array,
    ): Promise<ArrayBuffer> | null {
      const { name, hash, saltLength } = typeof given === "string" ? ({ name: given } as Algorithm) : given;
      if (!/^(?:ECDSA|RSA-PSS)$/i.test(name) || !key.usages.includes("sign")) return null;
      const bytes = data instanceof Uint8Array ? data : new Uint8Array(data);
      const secret = secrets.get(key) ?? crypto.KeyObject.from(key);
      const isOnCurve = secret.asymmetricKeyType === "ec";
      const hashName = nameOf(isOnCurve ? hash : (key.algorithm as Algorithm).hash).replace("-", "");
      const signature = isOnCurve
        ? signOnCurve(draw, secret, crypto.createHash(hashName).update(bytes).digest(), "ieee-p1363")
        : signWithSalt(draw, secret, hashName, bytes, saltLength);
      return signature === null ? null : Promise.resolve(Uint8Array.from(signature).buffer);
    },
  };
}

function nameOf(hash: Algorithm["hash"]): string {
  return (typeof hash === "object" ? hash.name : (hash ?? "")).toUpperCase();
}
