/**
 * Watches the dates of the certificates that a running node uses, and loads renewed ones from their files.
 */
import { readFile } from "node:fs/promises";
import { type Clock, inBackground, ms, type TimerHandle } from "@phyxius/clock";
import { messageOf } from "../base/errors.ts";
import { dateOf, judge, type CertificateVerdict } from "./certificate-dates.ts";
import type { Log } from "./log.ts";
import type { Settings } from "./settings.ts";
import { type Identities, identitiesOf } from "./tls.ts";

const CHECK_MS = ms(5000);
const DAY_MS = 86_400_000;
/**
 * Warnings begin this long before the expiry. For a short-lived certificate, they begin in the last quarter
 * of its lifetime.
 */
const WARNING_MS_MAX = 14 * DAY_MS;

export class Certificates {
  /** The certificates in use. A reload replaces the object. */
  identities: Identities;
  private readonly settings: Settings;
  private readonly clock: Clock;
  private readonly log: Log;
  private readonly timer: TimerHandle;
  private runningReload: Promise<void> | null = null;
  private missedChecks = 0;
  /** The contents of the files when they were last loaded. */
  private loadedContents: Buffer | null = null;
  private loggedFailure: string | null = null;
  private loggedProblem: string | null = null;
  private warnedMs = -Infinity;

  /** Returns null for a node without TLS. @throws UsageError */
  static watch(settings: Settings, clock: Clock, log: Log): Certificates | null {
    const identities = identitiesOf(settings);
    return identities === null ? null : new Certificates(identities, settings, clock, log);
  }

  private constructor(identities: Identities, settings: Settings, clock: Clock, log: Log) {
    this.identities = identities;
    this.settings = settings;
    this.clock = clock;
    this.log = log;
    this.timer = inBackground(clock).interval(CHECK_MS, () => void this.check());
    this.logDates();
  }

  /** Why peers and clients would currently reject the certificates, or null if they are valid. */
  get problem(): string | null {
    return this.verdict().problem;
  }

  get expiryMs(): number {
    return this.verdict().expiring.untilMs;
  }

  /** Whether a read of the files has been blocked for several seconds. */
  get isHung(): boolean {
    return this.missedChecks > 0;
  }

  async stop(): Promise<void> {
    await this.runningReload;
    this.timer.cancel();
  }

  /** Reloads the files if they have changed, and logs any change in validity or an approaching expiry. */
  async check(): Promise<void> {
    if (this.runningReload === null) {
      await (this.runningReload = this.reload());
      this.runningReload = null;
      this.missedChecks = 0;
    } else this.missedChecks++;
    this.logDates();
  }

  private verdict(identities = this.identities): CertificateVerdict {
    return judge(identities.chains, this.clock.now().wallMs);
  }

  /** Reads asynchronously, because the files may be on a disk that hangs. */
  private async reload(): Promise<void> {
    const { tlsCert, tlsKey, tlsCa } = this.settings;
    let failure: string | null = null;
    try {
      const files = new Map<string, Buffer>();
      for (const path of [tlsCert, tlsKey, tlsCa])
        if (path !== undefined) files.set(path, await readFile(path));
      const contents = Buffer.concat([...files.values()]);
      if (this.loadedContents?.equals(contents) !== true) {
        this.adopt(identitiesOf(this.settings, (path) => files.get(path) as Buffer) as Identities);
        this.loadedContents = contents;
      }
    } catch (error) {
      failure = `the node keeps its present certificates, because it cannot use those in the files: ${messageOf(error)}`;
      if (failure !== this.loggedFailure) this.log("warn", failure);
    }
    this.loggedFailure = failure;
  }

  /** @throws Error if the new certificates are invalid while the present ones are valid */
  private adopt(renewed: Identities): void {
    const { clients, nodes } = this.identities;
    if (renewed.clients.cert === clients.cert && renewed.nodes?.ca === nodes?.ca) return;
    const { problem, expiring } = this.verdict(renewed);
    if (problem !== null && this.problem === null) throw new Error(problem);
    this.identities = renewed;
    this.warnedMs = -Infinity;
    this.log("info", "the node has loaded new certificates", { expires: dateOf(expiring.untilMs) });
  }

  private logDates(): void {
    const { problem, expiring } = this.verdict();
    if (problem !== this.loggedProblem) {
      this.loggedProblem = problem;
      if (problem === null) this.log("info", "the node's certificates are valid now");
      else this.log("error", `${problem}. This node is not ready: replace the file, or correct the clock`);
    }
    const { name, fromMs, untilMs } = expiring;
    const { wallMs, monoMs } = this.clock.now();
    const isNear = untilMs - wallMs <= Math.min(WARNING_MS_MAX, (untilMs - fromMs) / 4);
    if (problem !== null || !isNear || monoMs - this.warnedMs < DAY_MS) return;
    this.warnedMs = monoMs;
    this.log("warn", `${name} expires on ${dateOf(untilMs)}: replace the file before then`);
  }
}
