/**
 * What each database needs to extract a client's login from its traffic, inside the user's recorded process.
 */
import type { Input } from "../../../engine/wire/input.ts";
import type { Peer } from "./peer.ts";
import { mongodbDigest, scramProof } from "./proofs.ts";

/** Strings that may be a password, most recent first. */
export interface Candidates {
  /** Strings that were used as HMAC or PBKDF2 keys. */
  readonly keys: readonly string[];
  readonly hashed: readonly string[];
}

export type SeenLogin = Pick<
  Peer,
  "protocol" | "database" | "user" | "password" | "authSource" | "hasUnknownPassword"
>;

export interface LoginWatch {
  readonly client: Input;
  readonly server: Input;
  readonly candidates: () => Candidates;
  /** Finds a user's password with `search`. The result is memoized per server and user. */
  readonly learn: (user: string, search: () => string | undefined) => Partial<SeenLogin>;
  readonly found: (login: SeenLogin) => void;
  readonly foundReplicaSet: (name: string) => void;
  /** Stops buffering the bytes that the server sends. */
  readonly ignoreServer: () => void;
}

/** @param messages the client's first SCRAM message, the server's first, and the client's final one */
export function scramPassword(
  user: string,
  [clientFirst = "", serverFirst = "", last = ""]: readonly string[],
  { keys, hashed }: Candidates,
): string | undefined {
  const [clientFinal = "", proof = ""] = last.split(",p=");
  const messages = { clientFirst, serverFirst, clientFinal };
  if (Buffer.from(proof, "base64").length === 32)
    return keys.find((key) => scramProof("sha256", key, messages) === proof);
  const prefix = `${user}:mongo:`;
  return hashed
    .flatMap((text) => (text.startsWith(prefix) ? [text.slice(prefix.length)] : []))
    .find((password) => scramProof("sha1", mongodbDigest(user, password), messages) === proof);
}
