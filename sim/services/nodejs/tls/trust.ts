import { resolve } from "node:path/posix";
import type { SecureContextOptions } from "node:tls";
import type { ProgramInstance } from "../program-instance.ts";
import { publicAuthority, usualAuthorities } from "./public-authority.ts";
import { readInputText } from "../files/inputs.ts";

/** The certificate authorities (CAs) that a program trusts. */
export interface Trust {
  /** CA certificates, in PEM format. */
  readonly authorities: readonly string[];
  /** Whether a chain may end at a trusted intermediate certificate instead of a root. */
  readonly isPartial: boolean;
}

export interface SecureContext {
  readonly context: { addCACert(pem: string): void };
}

/**
 * Returns the CAs that a context trusts. Without a `ca` option, also adds the simulated root and
 * `NODE_EXTRA_CA_CERTS` to it.
 */
export function trustOf(
  instance: ProgramInstance,
  { ca, ...options }: SecureContextOptions,
  { context }: SecureContext,
): Trust {
  const isPartial = (options as { allowPartialTrustChain?: boolean }).allowPartialTrustChain === true;
  if (ca) return { authorities: [ca].flat().flatMap((each) => certificatesIn(each.toString())), isPartial };
  const extra = extraAuthorities(instance);
  // OpenSSL already has Node's bundled roots, so add only the others.
  for (const each of [publicAuthority(), ...extra]) context.addCACert(each);
  return { authorities: [...usualAuthorities(), ...extra], isPartial };
}

/** Programs that have already been warned that their `NODE_EXTRA_CA_CERTS` file is unreadable. */
const warned = new WeakSet<ProgramInstance>();

function extraAuthorities(instance: ProgramInstance): readonly string[] {
  const file = instance.env["NODE_EXTRA_CA_CERTS"];
  if (!file) return [];
  try {
    return certificatesIn(readInputText(resolve(instance.folder, file)));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (!warned.has(instance)) instance.warn(`Ignoring extra certs from \`${file}\`, load failed: ${code}`);
    warned.add(instance);
    return [];
  }
}

function certificatesIn(pem: string): readonly string[] {
  return pem.match(/-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[\s\S]+?-----END[^\n]*/g) ?? [];
}
