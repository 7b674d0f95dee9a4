import { readFileSync } from "node:fs";
import type { TlsIdentity } from "../../src/index.ts";

const certificate = (name: string) => readFileSync(new URL(`certificates/${name}`, import.meta.url), "utf8");

/** A TLS certificate for localhost and 127.0.0.1, signed by a certificate authority that only tests use. */
export const TEST_IDENTITY = {
  key: certificate("node.key.pem"),
  cert: certificate("node.pem"),
  ca: certificate("authority.pem"),
} satisfies TlsIdentity;

/** A self-signed TLS certificate that is valid for the name localhost, but for no IP address. */
export const NAMED_IDENTITY = {
  key: TEST_IDENTITY.key,
  cert: certificate("name-only.pem"),
  ca: certificate("name-only.pem"),
} satisfies TlsIdentity;
