/** Watches the dates of the certificates that a node uses, and adopts renewed ones that peers will accept. */
import { type Clock, ms } from "@phyxius/clock";
import { nodeTls } from "../base/lazy-builtins.ts";
import { InvalidArgumentError, messageOf } from "../base/errors.ts";
import type { Log } from "../base/observe/reports.ts";
import { type CertificateVerdict, chainsOf, dateOf, judge, type Sources } from "./certificate-dates.ts";
import { breaksWithPresentCa, type ParsedIdentity, whyRejected } from "./certificate-renewal.ts";
import type { TlsIdentity } from "./node-sockets.ts";

export const CERTIFICATE_CHECK_MS = ms(5000);
const DAY_MS = 86_400_000;
/**
 * Warnings begin this long before the expiry. For a short-lived certificate, they begin in the last quarter
 * of its lifetime.
 */
const WARNING_MS_MAX = 14 * DAY_MS;

interface CertificateWatchOptions {
  readonly clock: Pick<Clock, "now">;
  readonly log: Log;
  readonly sources: Sources;
  /** The hosts in `members`, or null if only clients see the certificate. */
  readonly peerHosts: readonly string[] | null;
}

export class CertificateWatch {
  /** The certificates in use. A renewal replaces the object. */
  identity: ParsedIdentity;
  private readonly load: () => TlsIdentity;
  private readonly options: CertificateWatchOptions;
  private loggedFailure: string | null = null;
  private loggedProblem: string | null = null;
  private warnedMs = -Infinity;

  /** @param load returns the newest certificates, or throws if they cannot be read */
  constructor(load: () => TlsIdentity, options: CertificateWatchOptions) {
    this.load = load;
    this.options = options;
    this.identity = this.parse(load());
    this.logDates();
  }

  /** Why peers and clients would currently reject the certificates, or null if they are valid. */
  get problem(): string | null {
    return this.verdict().problem;
  }

  get expiryMs(): number {
    return this.verdict().expiring.untilMs;
  }

  /**
   * Adopts a renewal, logs any change in validity or an approaching expiry, and returns the identity to use.
   */
  readonly check = (): TlsIdentity => {
    let failure: string | null = null;
    try {
      this.adopt(this.load());
    } catch (error) {
      failure = `the node keeps its present certificates, because it cannot use the new ones: ${messageOf(error)}`;
      if (failure !== this.loggedFailure) this.options.log("warn", failure);
    }
    this.loggedFailure = failure;
    this.logDates();
    return this.identity;
  };

  private verdict({ chains } = this.identity): CertificateVerdict {
    return judge(chains, this.options.clock.now().wallMs);
  }

  private parse(identity: TlsIdentity): ParsedIdentity {
    const { sources } = this.options;
    const pem = {
      cert: textOf(identity.cert),
      key: textOf(identity.key),
      ca: identity.ca && textOf(identity.ca),
    };
    // This throws if the key does not belong to the certificate.
    nodeTls().createSecureContext(pem);
    const chains = chainsOf(pem.cert, pem.ca, sources);
    const own = chains[0]?.[0]?.certificate;
    if (own === undefined)
      throw new InvalidArgumentError(
        "invalid-options",
        `${sources.cert}, ${sources.ca}: expected certificates in PEM`,
      );
    return { ...pem, serverName: identity.serverName, own, chains };
  }

  /** @throws Error if the new certificates are worse than the present ones */
  private adopt(offered: TlsIdentity): void {
    const { log, peerHosts, sources } = this.options;
    const present = this.identity;
    const parts = ["cert", "key", "ca", "serverName"] as const;
    if (parts.every((part) => textOf(offered[part] ?? "") === (present[part] ?? ""))) return;
    const renewed = this.parse(offered);
    const { problem, expiring } = this.verdict(renewed);
    const isPresentValid = this.problem === null;
    const rejection = (isPresentValid ? problem : null) ?? whyRejected(present, renewed, peerHosts, sources);
    if (rejection !== null) throw new Error(rejection);
    if (isPresentValid && peerHosts !== null && breaksWithPresentCa(present, renewed))
      throw new Error(
        `peers with the present CA would reject them: first put both CAs into ${sources.ca} on every node`,
      );
    this.identity = renewed;
    this.warnedMs = -Infinity;
    log("info", "the node has loaded new certificates", { expires: dateOf(expiring.untilMs) });
  }

  private logDates(): void {
    const { clock, log } = this.options;
    const { problem, expiring } = this.verdict();
    if (problem !== this.loggedProblem) {
      this.loggedProblem = problem;
      if (problem === null) log("info", "the node's certificates are valid now");
      else log("error", `${problem}. This node is not ready: replace the certificate, or correct the clock`);
    }
    const { name, fromMs, untilMs } = expiring;
    const { wallMs, monoMs } = clock.now();
    const isNear = untilMs - wallMs <= Math.min(WARNING_MS_MAX, (untilMs - fromMs) / 4);
    if (problem !== null || !isNear || monoMs - this.warnedMs < DAY_MS) return;
    this.warnedMs = monoMs;
    log("warn", `${name} expires on ${dateOf(untilMs)}: replace the certificate before then`);
  }
}

function textOf(part: string | Uint8Array): string {
  return typeof part === "string" ? part : Buffer.from(part).toString();
}
