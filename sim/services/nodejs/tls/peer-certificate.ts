/**
 * Verifies a peer's certificates at the simulated time. OpenSSL uses the real clock, and once it finds an
 * expired certificate it reports no other errors.
 */
import { X509Certificate } from "node:crypto";
import type { DetailedPeerCertificate, TLSSocket } from "node:tls";
import { memoized } from "../../../engine/kernel/collections.ts";
import type { Trust } from "./trust.ts";

export interface VerifyError extends Error {
  readonly code: string;
}

/** OpenSSL's message for each error code. */
const MESSAGES = {
  CERT_HAS_EXPIRED: "certificate has expired",
  CERT_NOT_YET_VALID: "certificate is not yet valid",
  DEPTH_ZERO_SELF_SIGNED_CERT: "self-signed certificate",
  SELF_SIGNED_CERT_IN_CHAIN: "self-signed certificate in certificate chain",
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: "unable to get local issuer certificate",
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: "unable to verify the first certificate",
} as const;

type Code = keyof typeof MESSAGES;

const TIME_CODES: readonly string[] = ["CERT_HAS_EXPIRED", "CERT_NOT_YET_VALID"] satisfies Code[];

interface Chain {
  /** The peer's certificate first, followed by its issuers. */
  readonly certificates: readonly X509Certificate[];
  /** Why the chain is untrusted, or null if it is trusted. */
  readonly code: Code | null;
}

/**
 * Returns the peer's certificate and its issuers. Avoids `getPeerX509Certificate`, which makes Node drop part
 * of the chain.
 */
export function certificatesOf(socket: TLSSocket): readonly X509Certificate[] {
  const seen = new Set<DetailedPeerCertificate>();
  let next: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true);
  for (; next?.raw !== undefined && !seen.has(next); next = next.issuerCertificate) seen.add(next);
  return [...seen].map(({ raw }) => new X509Certificate(raw));
}

/**
 * @param sent the peer's certificate, followed by its possible issuers
 * @param found the result of OpenSSL's own verification
 */
export function verifyAt(
  nowMs: number,
  sent: readonly X509Certificate[],
  trust: Trust,
  found: VerifyError | null,
): VerifyError | null {
  const { certificates, code } = chainOf(sent, trust);
  for (const certificate of certificates) {
    if (Date.parse(certificate.validTo) < nowMs) return errorOf("CERT_HAS_EXPIRED");
    if (Date.parse(certificate.validFrom) > nowMs) return errorOf("CERT_NOT_YET_VALID");
  }
  if (found === null || !TIME_CODES.includes(found.code)) return found;
  return code === null ? null : errorOf(code);
}

function chainOf(sent: readonly X509Certificate[], { authorities, isPartial }: Trust): Chain {
  const trusted = authorities.map(parse);
  const isTrusted = (one: X509Certificate): boolean => trusted.some((each) => isSame(each, one));
  const certificates: X509Certificate[] = [];
  for (let [next] = sent; next !== undefined;) {
    const last: X509Certificate = next;
    certificates.push(last);
    const isFirst = certificates.length === 1;
    const isOwn = isIssuedBy(last, last);
    if ((isOwn || isPartial) && isTrusted(last)) break;
    if (isOwn) {
      return { certificates, code: isFirst ? "DEPTH_ZERO_SELF_SIGNED_CERT" : "SELF_SIGNED_CERT_IN_CHAIN" };
    }
    next = [...trusted, ...sent].find((each) => isIssuedBy(last, each));
    if (next === undefined || certificates.includes(next)) {
      const code = isFirst ? "UNABLE_TO_VERIFY_LEAF_SIGNATURE" : "UNABLE_TO_GET_ISSUER_CERT_LOCALLY";
      return { certificates, code };
    }
  }
  return { certificates, code: null };
}

function isIssuedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

function isSame(one: X509Certificate, other: X509Certificate): boolean {
  return one.fingerprint256 === other.fingerprint256;
}

function errorOf(code: Code): VerifyError {
  return Object.assign(new Error(MESSAGES[code]), { code });
}

/**
 * Parsed certificates are memoized, because most programs trust the same ones: a single CA, or Node's bundled
 * roots.
 */
const parsed = new Map<string, X509Certificate>();

function parse(pem: string): X509Certificate {
  return memoized(parsed, pem, () => new X509Certificate(pem));
}
