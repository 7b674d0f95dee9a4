/**
 * Determines how long peers and clients will accept a certificate, which also depends on the certificates of
 * its issuers.
 */
import type { X509Certificate } from "node:crypto";
import { nodeCrypto, nodeTls } from "../base/lazy-builtins.ts";

interface Validity {
  readonly name: string;
  readonly fromMs: number;
  readonly untilMs: number;
}

/** The node's own certificate, followed by its issuers. */
export type Chain = readonly Candidate[];

/** The names by which the user knows the certificate and the CA, for messages. */
export interface Sources {
  readonly cert: string;
  readonly ca: string;
}

export const FLAG_SOURCES: Sources = { cert: "--tls-cert", ca: "--tls-ca" };

interface Candidate extends Validity {
  readonly certificate: X509Certificate;
}

const PEM_CERTIFICATE = /-----BEGIN ((?:TRUSTED |X509 )?CERTIFICATE)-----[^-]+-----END \1-----/g;

function parse(pem: string, source: string): Candidate[] {
  return (pem.match(PEM_CERTIFICATE) ?? []).flatMap((text) => {
    let certificate: X509Certificate;
    try {
      certificate = new (nodeCrypto().X509Certificate)(text);
    } catch {
      // Skip a damaged certificate, as Node.js does when it loads a CA file.
      return [];
    }
    // A certificate that has only alternative names has no subject.
    const subject = (certificate.subject as string | undefined) ?? certificate.subjectAltName ?? "";
    return {
      certificate,
      name: `the certificate "${subject.replaceAll("\n", ", ")}" of ${source}`,
      fromMs: Date.parse(certificate.validFrom),
      untilMs: Date.parse(certificate.validTo),
    };
  });
}

/**
 * Returns every chain from the first certificate of `cert` to a root, or as far as the issuers are known.
 * There are several chains when a CA was renewed or cross-signed, and one valid chain suffices.
 */
export function chainsOf(cert: string, ca: string | undefined, sources = FLAG_SOURCES): Chain[] {
  const [own, ...intermediates] = parse(cert, sources.cert);
  if (own === undefined) return [];
  const authorities =
    ca === undefined ? parse(nodeTls().rootCertificates.join("\n"), "the public CAs") : parse(ca, sources.ca);
  const candidates = [...intermediates, ...authorities];

  function extend(chain: readonly Candidate[]): Chain[] {
    const last = chain.at(-1) as Candidate;
    const isRoot = last.certificate.subject === last.certificate.issuer;
    const issuers = candidates.filter(
      (issuer) =>
        !chain.includes(issuer) &&
        last.certificate.checkIssued(issuer.certificate) &&
        last.certificate.verify(issuer.certificate.publicKey),
    );
    if (!isRoot && issuers.length > 0) return issuers.flatMap((issuer) => extend([...chain, issuer]));
    if (ca === undefined || issuers.length > 0 || chain.some((link) => authorities.includes(link)))
      return [chain];
    // None of the CAs has signed this node's certificate. Add each of them to the chain anyway, because the
    // node needs a valid one to accept its peers.
    return authorities.map((authority) => [...chain, authority]);
  }
  return extend([own]);
}

/** Returns the chains in which each certificate is signed by the next, up to a root that is in `ca`. */
export function trustedChainsOf(cert: string, ca: string): Chain[] {
  const roots = new Set(parse(ca, "").map(({ certificate }) => certificate.fingerprint256));
  return chainsOf(cert, ca).filter((chain) =>
    chain.every(({ certificate }, index) => {
      const issuer = chain[index + 1]?.certificate;
      if (issuer === undefined)
        return certificate.subject === certificate.issuer && roots.has(certificate.fingerprint256);
      const maySign = issuer.ca || roots.has(issuer.fingerprint256);
      return maySign && certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
    }),
  );
}

export interface CertificateVerdict {
  /** Why no chain is valid at the moment, or null if one is. */
  readonly problem: string | null;
  /** The certificate that expires first in the best chain. */
  readonly expiring: Validity;
}

/** @param chains must not be empty */
export function judge(chains: readonly Chain[], nowMs: number): CertificateVerdict {
  const verdicts = chains.map((chain): CertificateVerdict => {
    const expiring = chain.reduce((first, link) => (link.untilMs < first.untilMs ? link : first));
    const early = chain.find(({ fromMs }) => nowMs < fromMs);
    if (nowMs > expiring.untilMs)
      return { expiring, problem: `${expiring.name} expired on ${dateOf(expiring.untilMs)}` };
    return {
      expiring,
      problem: early === undefined ? null : `${early.name} is not valid before ${dateOf(early.fromMs)}`,
    };
  });
  const valid = verdicts.filter(({ problem }) => problem === null);
  return (valid.length > 0 ? valid : verdicts).reduce((best, next) =>
    next.expiring.untilMs > best.expiring.untilMs ? next : best,
  );
}

export function dateOf(wallMs: number): string {
  return new Date(wallMs).toISOString().replace(".000", "");
}
