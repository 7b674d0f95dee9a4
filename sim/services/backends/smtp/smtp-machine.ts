import type { RunRecord } from "../../../engine/contract/invariant.ts";
import { identityFor } from "../../nodejs/tls/public-authority.ts";
import { contentsOf } from "../contents.ts";
import { NEEDS } from "../needs.ts";
import { findPackages } from "../optional-packages.ts";
import { loadBackendProgram, type BackendMachine } from "../backend-machine.ts";
import type { SmtpMachine, SmtpSettings } from "../provider-machines.ts";
import type { serve } from "./smtp-server.ts";
import type { Mail } from "../store-access.ts";

/**
 * Defines a mail server that accepts any login. Faults can disconnect it but never crash it; `trouble` sets
 * its failures.
 */
export function smtp(settings: SmtpSettings = {}): SmtpMachine {
  return { smtp: settings };
}

/** Returns the messages that an `smtp()` machine has accepted, oldest first. Use it in invariants. */
export function mailsOf(run: RunRecord, machine: string): readonly Mail[] {
  return contentsOf(run, "smtp", machine) as readonly Mail[];
}

/** @param file the machine file @param names additional host names for the TLS certificate */
export async function loadSmtp(
  file: string,
  host: string,
  settings: SmtpSettings,
  names: readonly string[] = [],
): Promise<BackendMachine> {
  const packages = findPackages("the mail server", file, NEEDS.smtp.packages);
  const server = await loadBackendProgram("smtp-server");
  const identity = identityFor(host, names);
  return ({ isTroubled, takeRefusal }) => {
    const mails: Mail[] = [];
    return {
      file,
      contents: () => ({ kind: "smtp", items: mails }),
      store: { kind: "smtp", mails },
      async start(modules) {
        const module = (await server.start(modules)) as { readonly serve: typeof serve };
        module.serve(settings, { packages, identity, isTroubled, takeRefusal, mails });
        return module;
      },
    };
  };
}
