/** Creates X.509 certificates (RFC 5280), which Node can only parse. */
import { createHash, createPublicKey, type KeyObject, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { der } from "../random/der.ts";
import { type Draw, signOnCurve } from "../random/curves.ts";

export interface Signer {
  /** The common name (CN) that appears in certificates. */
  readonly name: string;
  /** A private key on the P-256 curve. */
  readonly key: KeyObject;
}

export interface CertificateOptions {
  readonly subject: Signer;
  readonly issuer: Signer;
  /** The host names and IP addresses that the certificate covers. Omit this for a certificate authority. */
  readonly hosts?: readonly string[];
  readonly validFrom: Date;
  readonly validTo: Date;
  /** The source of randomness for the signature. */
  readonly draw: Draw;
}

/** DER-encoded object identifiers, in hex. */
const OID = {
  commonName: "550403",
  ecdsaWithSha256: "2a8648ce3d040302",
  subjectKeyIdentifier: "551d0e",
  keyUsage: "551d0f",
  subjectAltName: "551d11",
  basicConstraints: "551d13",
  authorityKeyIdentifier: "551d23",
} as const;

const VERSION_3 = 2;
const TRUE = der("boolean", Buffer.of(0xff));
/** Key usage bit strings. The first byte is the number of unused bits. */
const MAY_SIGN_DATA = Buffer.of(7, 0x80);
const MAY_SIGN_CERTIFICATES = Buffer.of(2, 0x04);

const oid = (name: keyof typeof OID): Buffer => der("oid", Buffer.from(OID[name], "hex"));

const nameOf = ({ name }: Signer): Buffer =>
  der("sequence", der("set", der("sequence", oid("commonName"), der("text", Buffer.from(name)))));

/** Encodes a time like `260101000000Z`, with a four-digit year from 2050 on. */
function timeOf(date: Date): Buffer {
  const text = Buffer.from(date.toISOString().replaceAll(/[-:T]|\.\d+/g, ""));
  return date.getUTCFullYear() < 2050 ? der("time", text.subarray(2)) : der("generalizedTime", text);
}

const extension = (name: keyof typeof OID, content: Buffer): Buffer =>
  der("sequence", oid(name), der("bytes", content));

/** Encodes a critical extension, which a verifier must understand or else reject the certificate. */
const critical = (name: keyof typeof OID, content: Buffer): Buffer =>
  der("sequence", oid(name), TRUE, der("bytes", content));

const publicPart = ({ key }: Signer): Buffer => createPublicKey(key).export({ type: "spki", format: "der" });

const identifierOf = (signer: Signer): Buffer =>
  createHash("sha256").update(publicPart(signer)).digest().subarray(0, 20);

function bytesOf(address: string): Buffer {
  if (isIP(address) === 4) return Buffer.from(address.split(".").map(Number));
  // `URL` normalizes an IPv6 address so that every group is in hex.
  const [before = "", after = ""] = new URL(`http://[${address}]`).hostname
    .slice(1, -1)
    .split("::")
    .map((half) =>
      half
        .split(":")
        .map((group) => group.padStart(4, "0"))
        .join(""),
    );
  return Buffer.from(before + after.padStart(32 - before.length, "0"), "hex");
}

/** Returns the extensions that mark a certificate as a CA's or as a server's. */
function purposeOf(hosts: readonly string[] | undefined): readonly Buffer[] {
  if (hosts === undefined) {
    return [
      critical("basicConstraints", der("sequence", TRUE)),
      critical("keyUsage", der("bits", MAY_SIGN_CERTIFICATES)),
    ];
  }
  const names = hosts.map((host) =>
    isIP(host) ? der("ipAddress", bytesOf(host)) : der("dnsName", Buffer.from(host)),
  );
  return [
    critical("keyUsage", der("bits", MAY_SIGN_DATA)),
    extension("subjectAltName", der("sequence", ...names)),
  ];
}

export function createCertificate(options: CertificateOptions): X509Certificate {
  const { subject, issuer, hosts, validFrom, validTo, draw } = options;
  const algorithm = der("sequence", oid("ecdsaWithSha256"));
  // Fix the top two bits of the serial number, so that it is positive and has no leading zero byte.
  const serial = Buffer.from(identifierOf(subject));
  serial[0] = ((serial[0] as number) & 0x3f) | 0x40;
  const extensions = [
    ...purposeOf(hosts),
    extension("subjectKeyIdentifier", der("bytes", identifierOf(subject))),
    extension("authorityKeyIdentifier", der("sequence", der("keyIdentifier", identifierOf(issuer)))),
  ];
  const content = der(
    "sequence",
    der("version", der("integer", Buffer.of(VERSION_3))),
    der("integer", serial),
    algorithm,
    nameOf(issuer),
    der("sequence", timeOf(validFrom), timeOf(validTo)),
    nameOf(subject),
    publicPart(subject),
    der("extensions", der("sequence", ...extensions)),
  );
  const digest = createHash("sha256").update(content).digest();
  const signature = signOnCurve(draw, issuer.key, digest, "der") as Buffer;
  return new X509Certificate(der("sequence", content, algorithm, der("bits", Buffer.of(0), signature)));
}
