/**
 * Diffie-Hellman and ECDH key exchanges for `node:crypto`, with private keys from the run's seeded
 * randomness.
 */
import crypto from "node:crypto";
import { curveOf, type Draw, scalar } from "./curves.ts";

type Make = (...args: never[]) => crypto.DiffieHellman;

/** The private key size, which is long enough for any secure group. */
const SECRET_BYTES = 32;

export function createExchanges(draw: Draw): Readonly<Record<string, unknown>> {
  const withSecret =
    (make: Make): Make =>
    (...args) => {
      const half = make(...args);
      const generate = half.generateKeys.bind(half) as (encoding?: unknown) => unknown;
      const generateKeys = (encoding?: unknown): unknown => {
        // If a private key is already set, `generateKeys` keeps it and only computes the public key.
        half.setPrivateKey(draw(SECRET_BYTES));
        return generate(encoding);
      };
      return Object.assign(half, { generateKeys });
    };

  const create = withSecret(crypto.createDiffieHellman);
  /**
   * Node's predefined groups have no `setPrivateKey`, so build an ordinary exchange with the same prime and
   * generator.
   */
  const inGroup = (name: string): crypto.DiffieHellman => {
    const group = crypto.getDiffieHellman(name);
    return create(...([group.getPrime(), group.getGenerator()] as never[]));
  };

  return {
    createDiffieHellman: create,
    createDiffieHellmanGroup: inGroup,
    getDiffieHellman: inGroup,
    createECDH(name: string) {
      const half = crypto.createECDH(name);
      const curve = curveOf(name);
      if (curve === undefined) return half;
      const generateKeys = (...args: never[]): unknown => {
        half.setPrivateKey(scalar(draw, curve));
        return half.getPublicKey(...args);
      };
      return Object.assign(half, { generateKeys });
    },
  };
}
