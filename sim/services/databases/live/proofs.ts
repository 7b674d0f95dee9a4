/**
 * Computes the proofs that database clients send instead of a password. Used to log in, and to verify
 * password candidates.
 */
import { createHash, createHmac, pbkdf2Sync } from "node:crypto";

export type Algorithm = "sha1" | "sha256";

const hash = (algorithm: string, ...parts: readonly (string | Buffer)[]): Buffer =>
  parts.reduce((all, part) => all.update(part), createHash(algorithm)).digest();

export const xor = (bytes: Buffer, mask: Buffer): Buffer =>
  Buffer.from(bytes.map((byte, index) => byte ^ (mask[index % mask.length] as number)));

/** The first three messages of a SCRAM login. `clientFinal` excludes the proof. */
export interface ScramMessages {
  readonly clientFirst: string;
  readonly serverFirst: string;
  readonly clientFinal: string;
}

/** Computes the SCRAM client proof in base64 (RFC 5802, section 3). */
export function scramProof(algorithm: Algorithm, password: string, messages: ScramMessages): string {
  const { clientFirst, serverFirst, clientFinal } = messages;
  const [, salt = "", iterations] = /,s=([^,]*),i=(\d+)/.exec(serverFirst) ?? [];
  const length = algorithm === "sha1" ? 20 : 32;
  const salted = pbkdf2Sync(password, Buffer.from(salt, "base64"), Number(iterations), length, algorithm);
  const key = createHmac(algorithm, salted).update("Client Key").digest();
  const signed = [clientFirst.split(",").slice(2).join(","), serverFirst, clientFinal].join(",");
  return xor(key, createHmac(algorithm, hash(algorithm, key)).update(signed).digest()).toString("base64");
}

/** The digest that MongoDB uses as the password in SCRAM-SHA-1. */
export const mongodbDigest = (user: string, password: string): string =>
  hash("md5", `${user}:mongo:${password}`).toString("hex");

export const postgresMd5 = (user: string, password: string, salt: Buffer): string =>
  `md5${hash("md5", hash("md5", password, user).toString("hex"), salt).toString("hex")}`;

/** Computes the login token for `mysql_native_password` (SHA-1) or `caching_sha2_password` (SHA-256). */
export function mysqlToken(algorithm: Algorithm, password: string, nonce: Buffer): Buffer {
  const once = hash(algorithm, password);
  const twice = hash(algorithm, once);
  return xor(once, algorithm === "sha1" ? hash(algorithm, nonce, twice) : hash(algorithm, twice, nonce));
}
