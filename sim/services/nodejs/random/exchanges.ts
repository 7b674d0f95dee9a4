/** The halves of key exchanges that `node:crypto` makes, with secrets from the plan. */
import crypto from "node:crypto";
import { curveOf, type Draw, scalar } from "./curves.ts";

type Make = (...args: never[]) => crypto.DiffieHellman;

/** Long enough for any group that is safe. */
const SECRET_BYTES = 32;

export function createExchanges(draw: Draw): Readonly<Record<string, unknown>> {
  const withSecret =
    (make: Make): Make =>
    (...args) => {
      const half = make(...args);
      const generate = half.generateKeys.bind(half) as (encoding?: unknown) => unknown;
      const generateKeys = (encoding?: unknown): unknown => {
        // What is there is kept, and its public part computed.
        half.setPrivateKey(draw(SECRET_BYTES));
        return generate(encoding);
      };
      return Object.assign(half, { generateKeys });
    };

  const create = withSecret(crypto.createDiffieHellman);
  /** A half of a known group does not take a secret, one that is made of the same numbers does. */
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
