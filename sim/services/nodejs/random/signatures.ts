/** Implements signing for `node:crypto`, with nonces and salts from the run's seeded randomness. */
import crypto, { type KeyObject } from "node:crypto";
import { type Draw, signOnCurve } from "./curves.ts";
import { signWithSalt } from "./salted.ts";

interface KeyOptions {
  readonly key?: unknown;
  readonly dsaEncoding?: "der" | "ieee-p1363";
  readonly padding?: number;
  readonly saltLength?: number;
}
type Key = crypto.KeyLike & KeyOptions;

export function createSignatures(draw: Draw) {
  /**
   * Signs with seeded randomness. Returns null if the algorithm is deterministic or unsupported here, so that
   * Node signs instead.
   */
  function signSeeded(algorithm: string | null | undefined, data: Uint8Array, key: Key): Buffer | null {
    if (typeof algorithm !== "string") return null;
    const given = key.key instanceof crypto.KeyObject ? key.key : key;
    const secret: KeyObject = given instanceof crypto.KeyObject ? given : crypto.createPrivateKey(given);
    if (isSalted(secret, key)) return signWithSalt(draw, secret, algorithm, data, key.saltLength);
    if (secret.asymmetricKeyType !== "ec") return null;
    const digest = crypto.createHash(algorithm).update(data).digest();
    return signOnCurve(draw, secret, digest, key.dsaEncoding ?? "der");
  }

  return {
    sign: (algorithm: string | null | undefined, data: Uint8Array, key: Key): Buffer =>
      signSeeded(algorithm, data, key) ?? crypto.sign(algorithm, data, key),
    createSign(algorithm: string, options?: object): crypto.Sign {
      const real = crypto.createSign(algorithm, options);
      const parts: Buffer[] = [];
      const update = real.update.bind(real) as (data: unknown, encoding?: BufferEncoding) => crypto.Sign;
      const own = {
        update(data: string | Uint8Array, encoding?: BufferEncoding): crypto.Sign {
          update(data, encoding);
          parts.push(typeof data === "string" ? Buffer.from(data, encoding) : Buffer.from(data));
          return real;
        },
        sign(key: Key, encoding?: BufferEncoding): unknown {
          const name = algorithm.replace(/^(?:ecdsa-with-|RSA-)/i, "");
          const signature = signSeeded(name, Buffer.concat(parts), key);
          if (signature === null)
            return crypto.Sign.prototype.sign.call(real, key as never, encoding as never);
          return encoding === undefined ? signature : signature.toString(encoding);
        },
      };
      return Object.assign(real, own);
    },
  };
}

/** Whether to sign with our seeded RSA-PSS. Keys that specify their own hash algorithm are left to Node. */
function isSalted({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject, { padding }: KeyOptions): boolean {
  const isPadded = padding === crypto.constants.RSA_PKCS1_PSS_PADDING;
  if (asymmetricKeyType === "rsa") return isPadded;
  const isFree = asymmetricKeyDetails?.hashAlgorithm === undefined;
  return asymmetricKeyType === "rsa-pss" && isFree && (isPadded || padding === undefined);
}
