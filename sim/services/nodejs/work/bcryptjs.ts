/**
 * Memoizes the key expansion rounds of bcryptjs 2 and 3. Its loop still counts, reads the clock and yields as
 * usual. The work on its private arrays is deferred to the last round, where a memoized result can replace
 * it.
 */
import { areHashesWatched, noteHash } from "./hash-watch.ts";
import { remembered } from "./memo.ts";

interface Round {
  readonly expand: (key: readonly number[], P: Int32Array, S: Int32Array) => void;
  readonly password: readonly number[];
  readonly salt: readonly number[];
  /** `P` and `S` are the Blowfish cipher state. */
  readonly P: Int32Array;
  readonly S: Int32Array;
  /** The current round, counting from 1. */
  readonly round: number;
  readonly rounds: number;
}

/** Runs one round exactly as bcryptjs does. */
export function plainRound({ expand, password, salt, P, S }: Round): void {
  expand(password, P, S);
  expand(salt, P, S);
}

export function rememberedRound(given: Round): void {
  const { password, salt, P, S, round, rounds } = given;
  if (round < rounds) return;
  const bytes = remembered(["bcryptjs", password.join(), salt.join(), rounds], () => {
    for (let done = 0; done < rounds; done++) plainRound(given);
    return new Uint8Array(Int32Array.of(...P, ...S).buffer);
  });
  const state = new Int32Array(bytes.buffer);
  P.set(state.subarray(0, P.length));
  S.set(state.subarray(P.length));
  // Drop the zero byte that bcrypt appends to the password.
  if (areHashesWatched()) noteHash([Uint8Array.from(password.slice(0, -1))], checksumOf(given));
}

const BASE64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
const BCRYPT_BASE64 = `./${BASE64.slice(0, -2)}`;

/**
 * Computes the checksum part of the bcrypt hash: a fixed text, encrypted 64 times with Blowfish (Provos and
 * Mazières, 1999).
 */
function checksumOf({ P, S }: Round): string {
  const box = (at: number, byte: number): number => S[256 * at + (byte & 255)] as number;
  const mixed = (x: number): number => ((box(0, x >>> 24) + box(1, x >>> 16)) ^ box(2, x >>> 8)) + box(3, x);
  const text = Buffer.from("OrpheanBeholderScryDoubt");
  for (let step = 0; step < 3 * 64; step++) {
    const at = 8 * (step % 3);
    let [left, right] = [text.readInt32BE(at), text.readInt32BE(at + 4)];
    for (const key of P.subarray(0, 16)) [left, right] = [right ^ mixed(left ^ key), left ^ key];
    text.writeInt32BE(right ^ (P[17] as number), at);
    text.writeInt32BE(left ^ (P[16] as number), at + 4);
  }
  return text
    .toString("base64", 0, 23)
    .replaceAll(/./g, (digit) => BCRYPT_BASE64[BASE64.indexOf(digit)] ?? "");
}
