/**
 * A certificate authority (CA) that all simulated programs trust, like Node's bundled roots. It signs the
 * certificates of simulated third-party HTTPS services.
 *
 * Its keys are derived from names, so certificates are the same in every run. Nothing outside the simulator
 * trusts it, so the keys need not be secret.
 */
import { createHash, type X509Certificate } from "node:crypto";
import { rootCertificates } from "node:tls";
import { createPrivateKey } from "../random/keys.ts";
import type { Draw } from "../random/curves.ts";
import { createCertificate, type Signer } from "./certificate.ts";

/** A TLS server's private key and certificate chain, in PEM format. */
export interface ServerIdentity {
  readonly key: string;
  /** The server's certificate, followed by its issuer's. */
  readonly cert: string;
}

/** A validity period that covers every allowed start time of a run. */
const VALID = { validFrom: new Date("1999-01-01T00:00:00Z"), validTo: new Date("2101-01-01T00:00:00Z") };

const drawFrom =
  (name: string): Draw =>
  (size) =>
    createHash("shake256", { outputLength: size }).update(name).digest();

function signerOf(name: string): Signer {
  return { name, key: createPrivateKey(drawFrom(`key of ${name}`), "ec", { namedCurve: "P-256" }) };
}

function issue(subject: Signer, issuer: Signer, hosts?: readonly string[]): X509Certificate {
  const draw = drawFrom(`${issuer.name} signs ${subject.name}`);
  return createCertificate({ subject, issuer, ...(hosts !== undefined && { hosts }), ...VALID, draw });
}

interface Authority {
  readonly certificate: X509Certificate;
  /** Signs the server certificates. As with real CAs, the root signs only this intermediate. */
  readonly intermediate: Signer;
  readonly intermediateCertificate: X509Certificate;
}

let authority: Authority | undefined;

function authorityOf(): Authority {
  if (authority === undefined) {
    const root = signerOf("Simulated Root");
    const intermediate = signerOf("Simulated Authority");
    authority = {
      certificate: issue(root, root),
      intermediate,
      intermediateCertificate: issue(intermediate, root),
    };
  }
  return authority;
}

/** Returns the simulated root CA's certificate, in PEM format. */
export function publicAuthority(): string {
  return authorityOf().certificate.toString();
}

let usual: readonly string[] | undefined;

/**
 * Returns the CAs that programs trust by default, in PEM format: the simulated root and Node's bundled roots.
 */
export function usualAuthorities(): readonly string[] {
  return (usual ??= Object.freeze([publicAuthority(), ...rootCertificates]));
}

export function identityFor(host: string, aliases: readonly string[] = []): ServerIdentity {
  const { intermediate, intermediateCertificate } = authorityOf();
  const server = signerOf(host);
  return {
    key: server.key.export({ type: "pkcs8", format: "pem" }) as string,
    cert: `${issue(server, intermediate, [host, ...aliases]).toString()}${intermediateCertificate.toString()}`,
  };
}
