/** RSA-PSS signatures whose salt comes from the run's seeded randomness (RFC 8017, section 9.1). */
import crypto, { type KeyObject } from "node:crypto";
import type { Draw } from "./curves.ts";

const { RSA_PSS_SALTLEN_DIGEST, RSA_NO_PADDING } = crypto.constants;
const LAST_BYTE = 0xbc;
/** DER's tag for an octet string, and its flag for a multi-byte length. */
const [OCTETS, LONG_LENGTH] = [0x04, 0x80];

/**
 * @param saltLength as in `node:crypto`; defaults to the largest length that fits
 * @returns null for an invalid salt length, so that the caller can let Node throw its usual error
 */
export function signWithSalt(
  draw: Draw,
  key: KeyObject,
  hash: string,
  data: Uint8Array,
  saltLength?: number,
): Buffer | null {
  const digestOf = (...parts: readonly Uint8Array[]): Buffer =>
    crypto.createHash(hash).update(Buffer.concat(parts)).digest();
  const digest = digestOf(data);
  const modulusBits = key.asymmetricKeyDetails?.modulusLength ?? 0;
  // The encoded message is one bit shorter than the modulus, so that its value is smaller.
  const size = Math.ceil((modulusBits - 1) / 8);
  const saltSizeMax = size - digest.length - 2;
  const isExplicit = saltLength !== undefined && saltLength >= 0;
  const defaultSize = saltLength === RSA_PSS_SALTLEN_DIGEST ? digest.length : saltSizeMax;
  const saltSize = isExplicit ? saltLength : defaultSize;
  if (saltSize < 0 || saltSize > saltSizeMax) return null;

  const salt = draw(saltSize);
  const saltedHash = digestOf(Buffer.alloc(8), digest, salt);
  const block = Buffer.concat([Buffer.alloc(saltSizeMax - saltSize), Buffer.of(1), salt]);
  for (let at = 0, count = 0; at < block.length; count++) {
    for (const byte of digestOf(saltedHash, Buffer.of(0, 0, 0, count))) {
      if (at < block.length) block[at] = (block[at++] as number) ^ byte;
    }
  }
  block[0] = (block[0] as number) & (0xff >> (8 * size - (modulusBits - 1)));
  const message = Buffer.concat([block, saltedHash, Buffer.of(LAST_BYTE)]);
  const whole = Buffer.concat([Buffer.alloc(Math.ceil(modulusBits / 8) - size), message]);
  return crypto.privateEncrypt({ key: plainKey(key), padding: RSA_NO_PADDING }, whole);
}

/** Converts an RSA-PSS key into a plain RSA key with the same numbers. */
function plainKey(key: KeyObject): KeyObject {
  if (key.asymmetricKeyType === "rsa") return key;
  const der = key.export({ format: "der", type: "pkcs8" });
  // PKCS #8 is a sequence of a version, an algorithm and the key as an octet string. Skip to the key.
  let at = valueAt(der, 0);
  while (der[at] !== OCTETS) at = valueAt(der, at) + lengthAt(der, at);
  return crypto.createPrivateKey({ key: der.subarray(valueAt(der, at)), format: "der", type: "pkcs1" });
}

function lengthAt(der: Buffer, at: number): number {
  const first = der[at + 1] as number;
  return first < LONG_LENGTH ? first : der.readUIntBE(at + 2, first - LONG_LENGTH);
}

function valueAt(der: Buffer, at: number): number {
  const first = der[at + 1] as number;
  return at + 2 + (first < LONG_LENGTH ? 0 : first - LONG_LENGTH);
}
