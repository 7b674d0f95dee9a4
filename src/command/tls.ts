import { readFileSync } from "node:fs";
import { isIP } from "node:net";
import { createSecureContext } from "node:tls";
import { decodeText, TextError } from "@phyxius/text";
import { readEndpoint } from "../cluster/endpoints.ts";
import type { TlsIdentity } from "../cluster/node-sockets.ts";
import { messageOf } from "../base/errors.ts";
import { chainsOf } from "../cluster/certificate-dates.ts";
import type { Settings } from "./settings.ts";
import { UsageError } from "./usage-error.ts";

export interface Identities {
  /** The certificate presented to clients. Clients authenticate with a password, not with a certificate. */
  readonly clients: TlsIdentity;
  /** The identity for connections between nodes, which use mutual TLS. */
  readonly nodes?: TlsIdentity;
}

type ReadFile = (path: string) => Buffer;

function pemOf(bytes: Buffer): string {
  // Binary certificate files start with an ASN.1 sequence tag and a multi-byte length.
  if (bytes[0] === 0x30 && (bytes[1] ?? 0) >= 0x80) {
    throw new UsageError("expected PEM, got a binary file (DER or PKCS #12): convert it with openssl");
  }
  // PEM is ASCII. The notes that tools write around it may be in any encoding, and nothing reads them.
  const isAsciiPem = bytes.includes("-----BEGIN ");
  return decodeText(isAsciiPem ? bytes.filter((byte) => byte < 0x80) : bytes);
}

export function readPem(flag: string, file: string, read: ReadFile = readFileSync): string {
  let text: string;
  try {
    text = pemOf(read(file));
  } catch (error) {
    if (error instanceof TextError) throw new UsageError(`${flag} ${error.describe(file)}`);
    throw new UsageError(`${flag} ${file}: ${messageOf(error)}`);
  }
  // `createSecureContext` would treat an empty string as an omitted option, and report no error.
  if (text.trim() === "") throw new UsageError(`${flag} ${file}: the file is empty`);
  return text;
}

/**
 * Returns the DNS name to expect in peer certificates, if `members` is a single name for all nodes. Nodes
 * connect by IP address.
 */
function commonNameOf(members: readonly string[] = []): string | undefined {
  const [only, ...others] = hostsOf(members);
  return only !== undefined && others.length === 0 && isIP(only) === 0 ? only : undefined;
}

export function hostsOf(members: readonly string[] = []): string[] {
  return members.map((member) => readEndpoint("members", member, { host: "127.0.0.1", port: 1 }).host);
}

/** Returns null for a node without TLS. @throws UsageError */
export function identitiesOf(
  { tlsCert, tlsKey, tlsCa, members }: Settings,
  read?: ReadFile,
): Identities | null {
  if (tlsCert === undefined && tlsKey === undefined && tlsCa === undefined) return null;
  if (tlsCert === undefined || tlsKey === undefined) {
    throw new UsageError("a certificate and its key belong together: set both --tls-cert and --tls-key");
  }
  const clients = { cert: readPem("--tls-cert", tlsCert, read), key: readPem("--tls-key", tlsKey, read) };
  const ca = tlsCa === undefined ? undefined : readPem("--tls-ca", tlsCa, read);
  // Node.js silently ignores CA data that is not a certificate.
  if (ca !== undefined && !ca.includes("CERTIFICATE-----")) {
    throw new UsageError(`--tls-ca ${tlsCa}: expected a certificate in PEM`);
  }
  try {
    createSecureContext({ ...clients, ...(ca !== undefined && { ca }) });
  } catch (error) {
    throw new UsageError(`--tls-cert ${tlsCert} --tls-key ${tlsKey}: ${messageOf(error)}`);
  }
  if (ca === undefined) return { clients };
  if (chainsOf(clients.cert, ca).length === 0)
    throw new UsageError(`--tls-ca ${tlsCa}: expected a certificate in PEM`);
  return { clients, nodes: { ...clients, ca, serverName: commonNameOf(members) } };
}
