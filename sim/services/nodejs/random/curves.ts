/** Generates elliptic curve keys and signatures from the run's seeded randomness. */
import crypto, { type KeyObject } from "node:crypto";
import { der } from "./der.ts";

/** Returns `size` bytes of seeded randomness. */
export type Draw = (size: number) => Buffer;

interface Curve {
  readonly jwk: string;
  readonly openssl: string;
  readonly bytes: number;
  /** The number of points on the curve, which is prime. */
  readonly order: bigint;
}

const CURVES: readonly Curve[] = [
  {
    jwk: "P-256",
    openssl: "prime256v1",
    bytes: 32,
    order: 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n,
  },
  {
    jwk: "P-384",
    openssl: "secp384r1",
    bytes: 48,
    order:
      0xffffffffffffffffffffffffffffffffffffffffffffffffc7634d81f4372ddf581a0db248b0a77aecec196accc52973n,
  },
  {
    jwk: "P-521",
    openssl: "secp521r1",
    bytes: 66,
    order:
      0x1fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffa51868783bf2f966b7fcc0148f709a5d03bb5c9b8899c47aebb6fb71e91386409n,
  },
  {
    jwk: "secp256k1",
    openssl: "secp256k1",
    bytes: 32,
    order: 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n,
  },
];

export function curveOf(name: string): Curve | undefined {
  return CURVES.find(({ jwk, openssl }) => name === jwk || name === openssl);
}

export const numberOf = (bytes: Uint8Array): bigint => BigInt(`0x0${Buffer.from(bytes).toString("hex")}`);

export const bytesOf = (number: bigint, size: number): Buffer =>
  Buffer.from(number.toString(16).padStart(size * 2, "0"), "hex");

/** Draws a random number from 1 to `order - 1`. */
export function scalar(draw: Draw, { order, bytes }: Curve): Buffer {
  // Draw 8 extra bytes to make the modulo bias negligible.
  return bytesOf((numberOf(draw(bytes + 8)) % (order - 1n)) + 1n, bytes);
}

function pointOf({ openssl, bytes }: Curve, secret: Buffer): { readonly x: Buffer; readonly y: Buffer } {
  const ecdh = crypto.createECDH(openssl);
  ecdh.setPrivateKey(secret);
  const point = ecdh.getPublicKey();
  return { x: point.subarray(1, 1 + bytes), y: point.subarray(1 + bytes) };
}

export function createCurveKey(draw: Draw, curve: Curve): KeyObject {
  const d = scalar(draw, curve);
  const { x, y } = pointOf(curve, d);
  const texts = Object.fromEntries(
    Object.entries({ d, x, y }).map(([name, value]) => [name, value.toString("base64url")]),
  );
  return crypto.createPrivateKey({ key: { kty: "EC", crv: curve.jwk, ...texts }, format: "jwk" });
}

/** Signs with ECDSA, using a seeded nonce. Returns null for an unsupported curve. */
export function signOnCurve(
  draw: Draw,
  key: KeyObject,
  digest: Buffer,
  encoding: "der" | "ieee-p1363",
): Buffer | null {
  const curve = curveOf(key.asymmetricKeyDetails?.namedCurve ?? "");
  if (curve === undefined) return null;
  const { order, bytes } = curve;
  const secret = numberOf(Buffer.from(key.export({ format: "jwk" }).d ?? "", "base64url"));
  const extraBits = Math.max(0, digest.length * 8 - order.toString(2).length);
  const hash = numberOf(digest) >> BigInt(extraBits);
  const nonce = scalar(draw, curve);
  const r = numberOf(pointOf(curve, nonce).x) % order;
  const s = (inverse(numberOf(nonce), order) * (hash + r * secret)) % order;
  const pair = [bytesOf(r, bytes), bytesOf(s, bytes)];
  return encoding === "der" ? derOf(pair) : Buffer.concat(pair);
}

/** Computes the modular inverse with the extended Euclidean algorithm. */
export function inverse(number: bigint, modulus: bigint): bigint {
  let [a, b, x, y] = [modulus, number % modulus, 0n, 1n];
  while (b > 0n) [a, b, x, y] = [b, a % b, y, x - (a / b) * y];
  return ((x % modulus) + modulus) % modulus;
}

/** Encodes the numbers as a DER sequence of integers. */
function derOf(numbers: readonly Buffer[]): Buffer {
  const parts = numbers.map((number) => {
    const first = number.findIndex((byte) => byte !== 0);
    const short = number.subarray(first === -1 ? number.length - 1 : first);
    // Prepend a zero byte if the high bit is set, or DER would read the number as negative.
    return (short[0] as number) >= 0x80 ? der("integer", Buffer.of(0), short) : der("integer", short);
  });
  return der("sequence", ...parts);
}
