/** Interfaces through which the simulator accesses a backend's data during a run. See `effects/`. */
import type { HttpCall } from "./http/http-settings.ts";
import type { RecordedProvider } from "./http/recorded-provider.ts";
import type { ServerConnection } from "./installed/connection.ts";
import type { DatabaseKind } from "./needs.ts";

/** The store is down, starting or locked. A later attempt may succeed. */
export class UnavailableError extends Error {
  override readonly name = "UnavailableError";
}

export type StoreAccess =
  ServerAccess | RouteAccess | ObjectAccess | { readonly kind: "smtp"; readonly mails: Mail[] };

export interface ClientHook {
  /** Called just before the store serves a client. The callback may query the store. */
  beforeClient: (() => void) | null;
}

/**
 * The simulator's own connection to a database. Use it only while handling an event of the database's
 * machine.
 */
export interface ServerAccess extends ClientHook {
  readonly kind: DatabaseKind;
  /** The database that the machine file names. */
  readonly database?: string | undefined;
  readonly password?: string | undefined;
  /** Called before an installed server receives a client's bytes. The callback may query the server. */
  beforeBytes?: (connection: object, bytes: Buffer) => void;
  /** Returns the machine that is currently the primary, for a server with a replica. */
  primary?(): string;
  /** Returns a counter that increases whenever the server receives or sends anything. */
  trafficCount(): number;
  /**
   * @param work uses the connection; `isNew` is true if it was just opened. If `work` throws, the connection
   * is closed.
   * @throws UnavailableError
   */
  use<T>(work: (ask: ServerConnection["ask"], isNew: boolean) => T): T;
  /** Closes the connection. The next `use` opens a new one. */
  close?(): void;
}

export interface S3Object {
  readonly bucket: string;
  readonly key: string;
  readonly body: Uint8Array;
  /** The body, decoded as UTF-8. */
  readonly text: string;
  /** The object's stored headers, such as `content-type` and `x-amz-meta-owner`. */
  readonly headers: Readonly<Record<string, string>>;
}

export interface ObjectAccess {
  readonly kind: "s3";
  read(): readonly S3Object[];
  /**
   * Stores or deletes an object. @param path `BUCKET/KEY` @param object the new object, or null to delete it
   */
  write(path: string, object: Pick<S3Object, "body" | "headers"> | null): void;
}

/** A decoded email that the server has accepted. Missing parts are empty. */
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
  /** The object that route handlers receive as `state`. */
  state: unknown;
  /** The replayer of recorded calls, which keeps state separately from the routes. */
  readonly recorded?: Pick<RecordedProvider, "save"> | undefined;
  /** Called before a route handles a request. */
  watch: ((route: string, call: HttpCall<unknown>) => WatchedRequest | undefined) | null;
}

export interface WatchedRequest {
  /** Whether the request's effects have been undone. If so, its pending webhooks are not sent. */
  readonly isUndone: boolean;
  answered(status: number): void;
}

/**
 * A header that marks responses from the catch-all `*` route of `http()`, which are generic rather than
 * realistic.
 */
export const OTHER_ROUTE_HEADER = "x-stand-in";
