import { readFileSync } from "node:fs";
import type { TlsIdentity } from "../../src/index.ts";

const certificate = (name: string) => readFileSync(new URL(`certificates/${name}`, import.meta.url), "utf8");

/** For localhost and 127.0.0.1, signed by an authority that exists for tests only. */
export const TEST_IDENTITY = {
  key: certificate("node.key.pem"),
  cert: certificate("node.pem"),
  ca: certificate("authority.pem"),
} satisfies TlsIdentity;

/** For localhost, and for no address. It is its own authority. */
export const NAMED_IDENTITY = {
  key: TEST_IDENTITY.key,
  cert: certificate("name-only.pem"),
  ca: certificate("name-only.pem"),
} satisfies TlsIdentity;
