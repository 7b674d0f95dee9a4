/**
 * Sends and records the requests of one run. All clients act as one user, so each can read what the others
 * create.
 */
import { type Credentials, credentialsOf } from "../credentials.ts";
import type { OpenapiSettings } from "../declarations.ts";
import { isUndecided } from "../final-check.ts";
import { type Client, type WorkloadCall } from "../generated-workload.ts";
import { type Received, sendRequest } from "../send-request.ts";
import { encodeRequest, pathOf } from "./encode-request.ts";
import { errorText, type Exchange, isSuccess } from "./exchange.ts";
import { jsonOf, withLowerCaseNames } from "./json.ts";
import { KnownIds } from "./known-ids.ts";
import { loginFetch } from "./login-fetch.ts";
import { type Input, JSON_TYPE, type Route } from "./routes.ts";
import { responseSchema } from "./schema-check.ts";
import { demandsKey, IDEMPOTENCY_KEY, idempotencyKeyOf } from "./idempotency-key.ts";

/** The API's routes and settings, which all runs share. */
export interface Api {
  readonly routes: readonly Route[];
  /** All routes, including excluded ones, because `login` may call those. */
  readonly allRoutes: readonly Route[];
  readonly machines: readonly [string, ...string[]];
  readonly port: number;
  readonly values: ReadonlyMap<string, readonly unknown[]>;
  readonly mismatchOf: (schema: unknown, value: unknown) => string | undefined;
}

type Caller = Pick<WorkloadCall, "id" | "machine" | "signal">;

export interface Session {
  readonly api: Api;
  readonly client: Client;
  /** All requests so far, ordered by start time. */
  readonly exchanges: readonly Exchange[];
  readonly fill: KnownIds["fill"];
  /** Calls the user's `login` function. If it fails, the previous credentials are kept. */
  logIn(caller: Caller): Promise<void>;
  /** The last request with a body that `login` has sent to the service, such as `POST /enter`. */
  loginRequest(): string | undefined;
  /** Sends the request with the current credentials, and never retries or logs in. */
  sendOnce(route: Route, input: Input, caller: Caller): Promise<Exchange>;
  /** Sends the request, and logs in again after a 401. Rejects only if no login has succeeded yet. */
  send(route: Route, input: Input, caller: Caller): Promise<Exchange>;
}

/**
 * What the clients have observed. It must survive a simulated power loss, or data lost by the service would
 * go unnoticed.
 */
interface Memory {
  ids?: KnownIds;
  exchanges?: Exchange[];
  lastMs?: number;
}

export function createSession(api: Api, client: Client, memory: Memory = {}): Session {
  const { login } = (client.declared as { readonly $openapi: OpenapiSettings }).$openapi;
  const ids = (memory.ids ??= new KnownIds(api.values.keys()));
  const exchanges = (memory.exchanges ??= []);
  // Continue from the last recorded time, because the monotonic clock restarts when the machine does.
  const earlierMs = (memory.lastMs ?? 0) + 1 - client.nowMs();
  const nowMs = (): number => (memory.lastMs = earlierMs + client.nowMs());
  const urlOf = ({ machine }: Caller): string => `http://${machine}:${api.port}`;
  let credentials: Credentials | undefined = login === undefined ? {} : undefined;
  let loginRequest: string | undefined;
  let loggingIn: { readonly done: Promise<void>; readonly signal: AbortSignal } | undefined;
  /**
   * Routes that return 401 even with fresh credentials, such as `POST /login`. Their 401s do not trigger a
   * new login.
   */
  const unauthorized = new Set<Route>();

  async function callLogin(caller: Caller): Promise<void> {
    const url = urlOf(caller);
    const send = loginFetch(client.fetch, url, api.allRoutes);
    const fetch: typeof send = (target, init) => {
      if (typeof target === "string" && init?.body) loginRequest = target.replace(url, `${init.method} `);
      return send(target, init);
    };
    try {
      credentials = await credentialsOf(login, { url, signal: caller.signal, fetch });
    } catch (error) {
      throw new Error(`login failed: ${errorText(error)}`, { cause: error });
    }
  }

  function logIn(caller: Caller): Promise<void> {
    if (loggingIn?.signal.aborted !== false)
      loggingIn = { done: callLogin(caller).finally(() => (loggingIn = undefined)), signal: caller.signal };
    const { done } = loggingIn;
    // Reject on abort here, because the user's `login` function may ignore the signal.
    return new Promise((resolve, reject) => {
      caller.signal.addEventListener("abort", () => reject(new Error("login failed: no answer")));
      done.then(resolve, reject);
    });
  }

  async function sendOnce(route: Route, input: Input, caller: Caller): Promise<Exchange> {
    const request = encodeRequest(route, input);
    const exchange: Exchange = {
      operation: caller.id,
      route,
      input,
      path: pathOf(route, input),
      startMs: nowMs(),
      endMs: Infinity,
      status: 0,
      body: "",
    };
    exchanges.push(exchange);
    const connection = { url: urlOf(caller), fetch: client.fetch, signal: caller.signal };
    try {
      const headers = withLowerCaseNames(request.headers);
      noteResponse(await sendRequest(connection, { ...request, headers }, credentials), exchange, api);
      Object.assign(exchange, route.procedure?.decode(exchange.status, exchange.body));
    } catch (error) {
      exchange.body = errorText(error);
    }
    const wasNotSent = exchange.status === 0 && exchange.body === "ECONNREFUSED";
    if (wasNotSent) exchanges.splice(exchanges.indexOf(exchange), 1);
    if (!isUndecided(exchange.status)) exchange.endMs = nowMs();
    ids.learn(exchange);
    return exchange;
  }

  return {
    api,
    client,
    exchanges,
    fill: (route, input, operation) => ids.fill(route, input, operation),
    logIn,
    loginRequest: () => loginRequest,
    sendOnce,
    async send(route, input, caller) {
      if (credentials === undefined) await logIn(caller);
      const used = credentials;
      let first = await sendOnce(route, input, caller);
      if (demandsKey(first.status, first.body)) {
        const header = {
          ...input.header,
          [IDEMPOTENCY_KEY]: idempotencyKeyOf(`${caller.id} ${first.startMs}`),
        };
        exchanges.splice(exchanges.indexOf(first), 1);
        first = await sendOnce(route, { ...input, header }, caller);
      }
      if (isSuccess(first)) unauthorized.delete(route);
      if (first.status !== 401 || login === undefined || unauthorized.has(route)) return first;
      if (credentials === used) await logIn(caller).catch(() => {});
      if (credentials === used) return first;
      const second = await sendOnce(route, input, caller);
      if (second.status === 401 && route.method !== "GET") unauthorized.add(route);
      return second;
    },
  };
}

function noteResponse({ status, headers, text, location }: Received, exchange: Exchange, api: Api): void {
  Object.assign(exchange, { status, body: text, location, etag: headers.get("etag") ?? undefined });
  if (!JSON_TYPE.test(headers.get("content-type") ?? "") || text === "") return;
  const schema = status < 500 ? responseSchema(exchange.route, status) : undefined;
  exchange.body = jsonOf(text);
  if (schema === undefined) return;
  exchange.mismatch =
    exchange.body === text ? "body: It is not JSON." : api.mismatchOf(schema, JSON.parse(text));
}
