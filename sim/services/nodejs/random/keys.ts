/** Implements key generation for `node:crypto` with the run's seeded randomness. */
import crypto, { type KeyObject } from "node:crypto";
import { UnsimulatedError } from "../unsimulated-error.ts";
import { remembered } from "../work/memo.ts";
import { bytesOf, createCurveKey, curveOf, type Draw, inverse, numberOf } from "./curves.ts";

interface PairOptions {
  readonly modulusLength?: number;
  readonly publicExponent?: number;
  readonly namedCurve?: string;
  readonly publicKeyEncoding?: crypto.KeyExportOptions<"pem">;
  readonly privateKeyEncoding?: crypto.KeyExportOptions<"pem">;
}

interface PrimeOptions {
  readonly bigint?: boolean;
  readonly safe?: boolean;
  readonly add?: unknown;
}

/** For each key type, the PKCS #8 bytes that precede the private key, and the key's length. */
const PLAIN: Readonly<Record<string, readonly [prefix: string, bytes: number]>> = {
  ed25519: ["302e020100300506032b657004220420", 32],
  x25519: ["302e020100300506032b656e04220420", 32],
  ed448: ["3047020100300506032b6571043b0439", 57],
  x448: ["3046020100300506032b656f043a0438", 56],
};

/**
 * Primality tests are memoized because they dominate key generation. This does not change which candidates
 * are drawn.
 */
const isPrime = (candidate: bigint): boolean =>
  remembered(["isPrime", candidate], () => crypto.checkPrimeSync(candidate));

function prime(draw: Draw, bits: number, isGood: (candidate: bigint) => boolean = () => true): bigint {
  const size = Math.ceil(bits / 8);
  for (;;) {
    // Set the lowest bit to make the number odd, and the top two so that a product of two primes has the full
    // bit length.
    const candidate = BigInt.asUintN(bits, numberOf(draw(size))) | (3n << BigInt(bits - 2)) | 1n;
    if (SMALL.some((small) => candidate % small === 0n && candidate !== small)) continue;
    if (isGood(candidate) && isPrime(candidate)) return candidate;
  }
}

function rsa(draw: Draw, { modulusLength = 0, publicExponent = 65_537 }: PairOptions): KeyObject {
  const exponent = BigInt(publicExponent);
  const isGood = (candidate: bigint): boolean => (candidate - 1n) % exponent !== 0n;
  const p = prime(draw, Math.ceil(modulusLength / 2), isGood);
  let q = p;
  while (q === p) q = prime(draw, Math.floor(modulusLength / 2), isGood);
  const secret = inverse(exponent, (p - 1n) * (q - 1n));
  const numbers = {
    n: p * q,
    e: exponent,
    d: secret,
    p,
    q,
    dp: secret % (p - 1n),
    dq: secret % (q - 1n),
    qi: inverse(q, p),
  };
  const texts = Object.entries(numbers).map(([name, value]) => {
    const size = Math.ceil(value.toString(16).length / 2);
    return [name, bytesOf(value, size).toString("base64url")];
  });
  return crypto.createPrivateKey({ key: { kty: "RSA", ...Object.fromEntries(texts) }, format: "jwk" });
}

export function createPrivateKey(draw: Draw, type: string, options: PairOptions): KeyObject {
  const plain = PLAIN[type];
  if (plain !== undefined) {
    const key = Buffer.concat([Buffer.from(plain[0], "hex"), draw(plain[1])]);
    return crypto.createPrivateKey({ key, format: "der", type: "pkcs8" });
  }
  const curve = type === "ec" ? curveOf(options.namedCurve ?? "") : undefined;
  if (curve !== undefined) return createCurveKey(draw, curve);
  if (type === "rsa" && Number(options.modulusLength) >= RSA_BITS_MIN) return rsa(draw, options);
  // Let Node throw its usual error if the arguments are invalid.
  crypto.generateKeyPairSync(type as "ec", options as { namedCurve: string });
  const what = `a key of the type ${type}${type === "ec" ? ` on the curve ${options.namedCurve}` : ""}`;
  throw new UnsimulatedError(what, "use rsa, ed25519 or the curve P-256, or read the key from a file");
}

export function createKeys(draw: Draw) {
  return {
    generateKeyPairSync(
      type: string,
      options: PairOptions = {},
    ): { publicKey: unknown; privateKey: unknown } {
      const secret = createPrivateKey(draw, type, options);
      const publicKey = crypto.createPublicKey(secret);
      const { publicKeyEncoding, privateKeyEncoding } = options;
      return {
        publicKey: publicKeyEncoding === undefined ? publicKey : publicKey.export(publicKeyEncoding),
        privateKey: privateKeyEncoding === undefined ? secret : secret.export(privateKeyEncoding),
      };
    },
    generateKeySync(type: string, options: { readonly length: number }): KeyObject {
      // Let Node validate the arguments and compute the key size.
      const { symmetricKeySize = 0 } = crypto.generateKeySync(type as "hmac", options);
      return crypto.createSecretKey(draw(symmetricKeySize));
    },
    generatePrimeSync(bits: number, options: PrimeOptions = {}): bigint | ArrayBuffer {
      if (options.add !== undefined || bits < PRIME_BITS_MIN) {
        throw new UnsimulatedError("a prime with a remainder, or a very small one", "choose it yourself");
      }
      const isSafe = (candidate: bigint): boolean => isPrime((candidate - 1n) / 2n);
      const found = options.safe === true ? prime(draw, bits, isSafe) : prime(draw, bits);
      return options.bigint === true ? found : Uint8Array.from(bytesOf(found, Math.ceil(bits / 8))).buffer;
    },
  };
}

const RSA_BITS_MIN = 512;
const PRIME_BITS_MIN = 16;
const SMALL = [3n, 5n, 7n, 11n, 13n, 17n, 19n, 23n, 29n, 31n, 37n, 41n, 43n, 47n, 53n, 59n, 61n, 67n, 71n];
