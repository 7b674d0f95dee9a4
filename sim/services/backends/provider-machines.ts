/**
 * The entries of a machine file for third-party providers. `cache-sim/sim` exposes these types, so this file
 * must not import any that need `@types/node`.
 */
import type { HttpSettings } from "./http/http-settings.ts";
import type { ProviderSettings } from "./trouble.ts";

export interface HttpMachine {
  // The state's type is private to the user's routes.
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly http: HttpSettings<any>;
}

export interface S3Settings extends ProviderSettings {
  /** The buckets that exist when a run starts. Each also has the host name `BUCKET.MACHINE`. */
  readonly buckets?: readonly string[];
  /** The port to listen on. Default: 80 for HTTP and 443 for HTTPS. */
  readonly port?: number;
}

export interface S3Machine {
  readonly s3: S3Settings;
}

export interface SmtpSettings extends ProviderSettings {
  /** The port to listen on. Default: 25 and 587 with STARTTLS, and 465 with TLS. */
  readonly port?: number;
  /**
   * The port of an HTTP API, in which `GET /last?to=ADDRESS` waits for mail to that address and returns the
   * latest as JSON.
   */
  readonly mailboxPort?: number;
}

export interface SmtpMachine {
  readonly smtp: SmtpSettings;
}
