/** The types of the `http()` settings, and of the argument that route handlers receive. */
import type { Trouble } from "../trouble.ts";

/**
 * The fraction of requests (0 to 1) that suffer each kind of failure. Without `repeated`, the sum must be at
 * most 1.
 */
export interface HttpTrouble extends Trouble {
  /** The fraction of webhooks that are delivered again after they were acknowledged. */
  readonly repeated?: number;
}

export interface HttpCall<State> {
  readonly method: string;
  readonly path: string;
  /** The values of the route's `:name` path parameters. */
  readonly params: Readonly<Record<string, string>>;
  /** The query parameters. A repeated parameter has its last value. */
  readonly query: Readonly<Record<string, string>>;
  /** The whole query: `searchParams.getAll("id")` has both values of `?id=1&id=2`. */
  readonly searchParams: URLSearchParams;
  /** The request headers, with lowercase names. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  /** The parsed body for JSON and forms, and otherwise the text. A repeated form field has its last value. */
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly body: any;
  /** The raw body. Use `new URLSearchParams(text)` to get all values of a form. */
  readonly text: string;
  readonly state: State;
  /**
   * Sends a JSON webhook to a service, and retries with backoff until the service acknowledges it.
   *
   * @throws TypeError unless the URL has `http:` or `https:`, and no user or password
   */
  readonly webhook: (url: string, body: unknown, options?: WebhookOptions) => void;
}

export interface WebhookOptions {
  /** The delay before the first delivery attempt. Default: 100 ms. */
  readonly delayMs?: number;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface HttpSettings<State = unknown> {
  /** Creates the state that the routes share. Called once per run. */
  readonly state?: () => State;
  /**
   * Handlers by method and path, such as `POST /charges/:id/refunds`. A returned `Response` is sent
   * unchanged, any other value as JSON, and no value as status 204. The route `*` handles all other requests.
   */
  readonly routes?: Readonly<Record<string, (call: HttpCall<State>) => unknown>>;
  /**
   * A file of third-party calls written by `cache-sim record`, relative to the machine file. A request that
   * matches no named route gets a recorded response, or else goes to the route `*`.
   */
  readonly recorded?: string;
  /**
   * The recorded origin to replay, such as `"https://api.stripe.com"`. Default: the only one, or one named
   * like the machine.
   */
  readonly origin?: string;
  /** The response time range. Default: 5 to 50 ms. */
  readonly delayMs?: readonly [min: number, max: number];
  /** Failure rates. Default: 2% for each kind. If this is set, the kinds that it omits never happen. */
  readonly trouble?: HttpTrouble;
  /** The port to listen on. Default: 80 for HTTP and 443 for HTTPS. */
  readonly port?: number;
  /**
   * Whether the server uses TLS. By default it does on port 443. Programs trust its certificate, as they
   * would a real provider's.
   */
  readonly tls?: boolean | HttpTls;
}

/** TLS settings. All values are in PEM format. */
export interface HttpTls {
  /** A custom certificate, used with `key`. Programs verify it like any other certificate. */
  readonly cert?: string | Uint8Array;
  readonly key?: string | Uint8Array;
  /** If set, clients must present a certificate signed by this authority. */
  readonly ca?: string | Uint8Array;
}
