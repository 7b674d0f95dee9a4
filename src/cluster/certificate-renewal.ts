/**
 * Decides whether peers would reject a renewed certificate. Established connections hide such a certificate
 * until a node restarts, so it must be caught when it is loaded.
 *
 * Only a requirement that the present certificate meets counts, because an unusual setup may work without
 * one.
 */
import type { X509Certificate } from "node:crypto";
import { nodeNet } from "../base/lazy-builtins.ts";
import { type Chain, type Sources, trustedChainsOf } from "./certificate-dates.ts";
import { isLoopback } from "./endpoints.ts";

export interface ParsedIdentity {
  readonly cert: string;
  readonly key: string;
  readonly ca: string | undefined;
  readonly serverName: string | undefined;
  readonly own: X509Certificate;
  readonly chains: readonly Chain[];
}

/** The object identifiers of the extended key usages (RFC 5280, section 4.2.1.12). */
const USAGES = { serverAuth: "1.3.6.1.5.5.7.3.1", clientAuth: "1.3.6.1.5.5.7.3.2" };

/** @param peerHosts the hosts in `members`, or null if only clients see the certificate */
export function whyRejected(
  present: ParsedIdentity,
  renewed: ParsedIdentity,
  peerHosts: readonly string[] | null,
  sources: Sources,
): string | null {
  const loses = (meets: (identity: ParsedIdentity) => boolean): boolean => meets(present) && !meets(renewed);
  if (loses((identity) => allows(identity, USAGES.serverAuth)))
    return "the extended key usage of the new certificate lacks serverAuth";
  if (peerHosts === null) return null;
  if (present.ca !== undefined && loses((identity) => allows(identity, USAGES.clientAuth)))
    return "the extended key usage of the new certificate lacks clientAuth, which a node needs to connect to its peers";
  if (loses((identity) => trusts(identity, identity)))
    return `no CA in ${sources.ca} has signed the new certificate: add its CA on every node first, and include any intermediate certificates`;
  const hosts = [...new Set([...peerHosts, ...addressesOf(present.own)])];
  const namesFor = ({ serverName }: ParsedIdentity): string[] =>
    serverName === undefined ? hosts : [serverName];
  if (loses((identity) => namesFor(identity).some((name) => hasName(identity.own, name))))
    return `the new certificate has none of the names that peers expect: ${namesFor(renewed).join(", ")}`;
  return null;
}

/** Whether the certificate and the CA were both replaced, so that nodes before and after cannot connect. */
export function breaksWithPresentCa(present: ParsedIdentity, renewed: ParsedIdentity): boolean {
  return trusts(present, present) && !trusts(present, renewed) && !trusts(renewed, present);
}

function trusts({ ca }: ParsedIdentity, { cert }: ParsedIdentity): boolean {
  return ca !== undefined && trustedChainsOf(cert, ca).length > 0;
}

/** Node.js calls the extended key usage `keyUsage`. A certificate without that extension allows every use. */
function allows({ chains }: ParsedIdentity, usage: string): boolean {
  return chains.some((chain) =>
    chain.every(({ certificate }) => (certificate.keyUsage as string[] | undefined)?.includes(usage) ?? true),
  );
}

function addressesOf({ subjectAltName = "" }: X509Certificate): string[] {
  const addresses = subjectAltName.match(/(?<=IP Address:)[^,]+/g) ?? [];
  return addresses.filter((address) => !isLoopback(address));
}

function hasName(certificate: X509Certificate, name: string): boolean {
  return (nodeNet().isIP(name) === 0 ? certificate.checkHost(name) : certificate.checkIP(name)) !== undefined;
}
