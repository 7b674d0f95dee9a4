/** How the simulator reaches what a backend stores while a run goes on: see `effects/`. */
import type { HttpCall } from "./http/http-settings.ts";
import type { RecordedProvider } from "./http/recorded-provider.ts";
import type { Connection } from "./installed/connection.ts";

/** The store is down, starting or locked. A later attempt may succeed. */
export class UnavailableError extends Error {
  override readonly name = "UnavailableError";
}

export type StoreAccess =
  ServerAccess | RouteAccess | ObjectAccess | { readonly kind: "smtp"; readonly mails: Mail[] };

export interface ClientHook {
  /** Called whenever the store is about to serve a client, and may be used. */
  beforeClient: (() => void) | null;
}

/** A connection of the simulator's own to a database. Use it within an event of the database's machine. */
export interface ServerAccess extends ClientHook {
  readonly kind: "postgres" | "mysql" | "mongodb" | "redis";
  /** The database that the machine file names. */
  readonly database?: string | undefined;
  readonly password?: string | undefined;
  /** Called before an installed server receives bytes of a client, and may use the server. */
  beforeBytes?: (connection: object, bytes: Buffer) => void;
  /** With a replica: the machine that is the primary now. */
  primary?(): string;
  /** Grows whenever the server receives or sends anything. */
  trafficCount(): number;
  /**
   * @param work `isNew` if the connection has just been opened. An error closes it
   * @throws UnavailableError
   */
  use<T>(work: (ask: Connection["ask"], isNew: boolean) => T): T;
  /** The next use opens another connection. */
  close?(): void;
}

export interface S3Object {
  readonly bucket: string;
  readonly key: string;
  readonly body: Uint8Array;
  /** The body, read as UTF-8. */
  readonly text: string;
  /** Such as `content-type` and `x-amz-meta-owner`. */
  readonly headers: Readonly<Record<string, string>>;
}

export interface ObjectAccess {
  readonly kind: "s3";
  read(): readonly S3Object[];
  /** @param path the bucket and the key @param object null to delete it */
  write(path: string, object: Pick<S3Object, "body" | "headers"> | null): void;
}

/** A message that the server has accepted, decoded. A part that it lacks is empty. */
export interface Mail {
  /** The sender in the envelope. */
  readonly from: string;
  /** The recipients in the envelope, including Cc and Bcc. */
  readonly to: readonly string[];
  readonly subject: string;
  readonly text: string;
  readonly html: string;
  /** The last value of each header, by its name in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly attachments: readonly { readonly filename: string; readonly body: Uint8Array }[];
}

export interface RouteAccess {
  readonly kind: "http";
  /** What the routes get as `state`. */
  state: unknown;
  /** It has a state of its own. */
  readonly recorded?: Pick<RecordedProvider, "save"> | undefined;
  /** Called before a route handles a request. */
  watch: ((route: string, call: HttpCall<unknown>) => WatchedRequest | undefined) | null;
}

export interface WatchedRequest {
  /** Its webhooks are then no longer sent. */
  readonly isUndone: boolean;
  answered(status: number): void;
}

/** In the answers of the route `*` of `http()`, which cannot know what was asked. */
export const OTHER_ROUTE_HEADER = "x-stand-in";
