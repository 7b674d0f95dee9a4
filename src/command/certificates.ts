/** Reads a server's certificate files periodically, and offers their contents to a `CertificateWatch`. */
import { readFile } from "node:fs/promises";
import { type Clock, inBackground, type TimerHandle } from "@phyxius/clock";
import { FLAG_SOURCES } from "../cluster/certificate-dates.ts";
import { CERTIFICATE_CHECK_MS, CertificateWatch } from "../cluster/certificate-watch.ts";
import type { Log } from "./log.ts";
import { isAlone } from "./node-options.ts";
import type { Settings } from "./settings.ts";
import { hostsOf, type Identities, identitiesOf } from "./tls.ts";

export class Certificates {
  /** The certificates in use. A reload replaces the object. */
  identities: Identities;
  private readonly settings: Settings;
  private readonly watch: CertificateWatch;
  private readonly timer: TimerHandle;
  private runningReload: Promise<void> | null = null;
  private missedChecks = 0;
  /** The certificates that the files had when they were last valid, and the bytes of those files. */
  private loaded: { readonly identities: Identities; readonly contents: Buffer | null };
  /** The error of the last attempt to read the files, or null. */
  private readError: unknown = null;

  /** Returns null for a node without TLS. @throws UsageError */
  static watch(settings: Settings, clock: Clock, log: Log): Certificates | null {
    const identities = identitiesOf(settings);
    return identities === null ? null : new Certificates(identities, settings, clock, log);
  }

  private constructor(identities: Identities, settings: Settings, clock: Clock, log: Log) {
    this.identities = identities;
    this.settings = settings;
    this.loaded = { identities, contents: null };
    const peerHosts = isAlone(settings) || identities.nodes === undefined ? null : hostsOf(settings.members);
    this.watch = new CertificateWatch(
      () => {
        if (this.readError !== null) throw this.readError;
        return this.loaded.identities.nodes ?? this.loaded.identities.clients;
      },
      { clock, log, sources: FLAG_SOURCES, peerHosts },
    );
    this.timer = inBackground(clock).interval(CERTIFICATE_CHECK_MS, () => void this.check());
  }

  get problem(): string | null {
    return this.watch.problem;
  }

  get expiryMs(): number {
    return this.watch.expiryMs;
  }

  /** Whether a read of the files has been blocked for several seconds. */
  get isHung(): boolean {
    return this.missedChecks > 0;
  }

  async stop(): Promise<void> {
    await this.runningReload;
    this.timer.cancel();
  }

  async check(): Promise<void> {
    if (this.runningReload === null) {
      await (this.runningReload = this.reload());
      this.runningReload = null;
      this.missedChecks = 0;
    } else this.missedChecks++;
    const before = this.watch.identity;
    if (this.watch.check() !== before) this.identities = this.loaded.identities;
  }

  /** Reads asynchronously, because the files may be on a disk that hangs. */
  private async reload(): Promise<void> {
    const { tlsCert, tlsKey, tlsCa } = this.settings;
    try {
      const files = new Map<string, Buffer>();
      for (const path of [tlsCert, tlsKey, tlsCa])
        if (path !== undefined) files.set(path, await readFile(path));
      const contents = Buffer.concat([...files.values()]);
      if (this.loaded.contents?.equals(contents) !== true) {
        const identities = identitiesOf(this.settings, (path) => files.get(path) as Buffer) as Identities;
        this.loaded = { identities, contents };
      }
      this.readError = null;
    } catch (error) {
      this.readError = error;
    }
  }
}
