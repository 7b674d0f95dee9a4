import { resolve } from "node:path/posix";
import type { SecureContextOptions } from "node:tls";
import type { ProgramInstance } from "../program-instance.ts";
import { publicAuthority, usualAuthorities } from "./public-authority.ts";
import { readInputText } from "../files/inputs.ts";

/** Whom a program trusts. */
export interface Trust {
  /** In PEM. */
  readonly authorities: readonly string[];
  /** Whether one that somebody else vouches for is enough. */
  readonly isPartial: boolean;
}

export interface SecureContext {
  readonly context: { addCACert(pem: string): void };
}

/** Also gives the context the authorities that only simulated programs know, and what their environment adds. */
export function trustOf(
  instance: ProgramInstance,
  { ca, ...options }: SecureContextOptions,
  { context }: SecureContext,
): Trust {
  const isPartial = (options as { allowPartialTrustChain?: boolean }).allowPartialTrustChain === true;
  if (ca) return { authorities: [ca].flat().flatMap((each) => certificatesIn(each.toString())), isPartial };
  const extra = extraAuthorities(instance);
  // OpenSSL has those that Node brings.
  for (const each of [publicAuthority(), ...extra]) context.addCACert(each);
  return { authorities: [...usualAuthorities(), ...extra], isPartial };
}

/** Instances that have been warned that their file cannot be read. */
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
