/**
 * The server program of an `http()` machine. It runs inside the simulation, with simulated time, randomness
 * and network.
 */
import http, { type IncomingMessage, type ServerResponse } from "node:http";
import https from "node:https";
import { setTimeout as wait } from "node:timers/promises";
import { inspect } from "node:util";
import { OTHER_ROUTE_HEADER, type RouteAccess } from "../store-access.ts";
import { awaitFate, drawFate, type TroubleSource, USUAL_SHARE } from "../trouble.ts";
import type { HttpCall, HttpSettings, HttpTls, WebhookOptions } from "./http-settings.ts";
import type { RecordedProvider, RecordedRoute } from "./recorded-provider.ts";

/**
 * The retry delay stops doubling after a few attempts, so that a service that has recovered soon gets its
 * webhook.
 */
const WEBHOOK = { delayMs: 100, timeoutMs: 5000, doublings: 5 };

const CODES = { busy: 429, broken: 500, unavailable: 503 };
const FAILURES = {
  busy: () =>
    Response.json({ error: "too many requests" }, { status: CODES.busy, headers: { "retry-after": "1" } }),
  unavailable: () => Response.json({ error: "service unavailable" }, { status: CODES.unavailable }),
  broken: () => Response.json({ error: "internal error" }, { status: CODES.broken }),
};

export interface HttpServing extends TroubleSource {
  /** The TLS certificate and key to use, unless the settings provide their own. */
  readonly identity: HttpTls;
  /** Exposes the routes' state to the simulator. Undefined in a run on real processes. */
  readonly store?: RouteAccess;
  readonly recorded?: RecordedProvider | undefined;
  /**
   * Called before a route handles a POST or PATCH. @returns a function to call after the route has finished
   */
  readonly watchRoute?: ((request: string, state: unknown) => (() => void) | undefined) | undefined;
}

export function serve(settings: HttpSettings, serving: HttpServing): void {
  const { isTroubled, identity, store, watchRoute, recorded } = serving;
  const { state, routes = {}, trouble = { repeated: USUAL_SHARE }, tls } = settings;
  const { "*": other, ...named } = routes;
  const known = Object.entries(named).map(([name, answer]) => ({ ...readRoute(name), name, answer }));
  const kept = state?.();
  if (store !== undefined) store.state = kept;

  async function webhook(
    url: string,
    body: string,
    isUndone: () => boolean,
    options: WebhookOptions = {},
  ): Promise<void> {
    const { delayMs = WEBHOOK.delayMs, headers = {} } = options;
    const hasType = Object.keys(headers).some((name) => name.toLowerCase() === "content-type");
    for (let attempt = 0; ; attempt++) {
      const againMs = (delayMs || WEBHOOK.delayMs) * 2 ** Math.min(attempt, WEBHOOK.doublings);
      await wait(attempt === 0 ? delayMs : againMs);
      if (isUndone()) return;
      const confirmed = await fetch(url, {
        method: "POST",
        headers: hasType ? headers : { "content-type": "application/json", ...headers },
        body,
        redirect: "manual",
        signal: AbortSignal.timeout(WEBHOOK.timeoutMs),
      }).then(
        ({ ok }) => ok,
        () => false,
      );
      if (!confirmed) continue;
      if (!isTroubled() || Math.random() >= (trouble.repeated ?? 0)) return;
      process.stdout.write(`sends the webhook to ${url} once more\n`);
    }
  }

  async function answer(request: IncomingMessage): Promise<Response> {
    const { method = "GET", url = "/" } = request;
    // Prefix the origin, or a path that starts with `//` would be parsed as a host name.
    const { pathname, searchParams } = new URL(url.replace(/^\//, "http://localhost/"), "http://localhost");
    const hasRoute = (wanted: string): boolean =>
      known.some((each) => each.method === wanted && each.pattern.test(pathname));
    // A HEAD request can use the GET route, because Node.js omits the response body.
    const answering = method === "HEAD" && !hasRoute(method) ? "GET" : method;
    const route = `${answering} ${pathname.replaceAll(/[^/]+/g, (part) => (/^v\d+$|^[a-z_.-]+$/i.test(part) ? part : ":id"))}`;
    const rest = other === undefined ? [] : [{ method: answering, pattern: /^/, name: route, answer: other }];
    const headers = request.headers as HttpCall<unknown>["headers"];
    const read = recorded === undefined || hasRoute(answering) ? undefined : await textOf(request);
    const asked = { method, path: pathname, searchParams, headers, text: read ?? "" };
    const played =
      read === undefined
        ? undefined
        : (recorded?.find(asked) ?? recorded?.find({ ...asked, method: answering }));
    const replays =
      played === undefined
        ? []
        : [{ method: answering, pattern: /^/, name: played.route, answer: () => replay(played) }];
    for (const { method: wanted, pattern, name, answer } of [...known, ...replays, ...rest]) {
      const found = answering === wanted ? pattern.exec(pathname) : null;
      if (found === null) continue;
      const text = read ?? (await textOf(request));
      let params: HttpCall<unknown>["params"];
      let body: unknown;
      try {
        params = Object.fromEntries(
          Object.entries(found.groups ?? {}).map(([key, part]) => [key, decodeURIComponent(part)]),
        );
        body = bodyOf(text, request.headers["content-type"]);
      } catch (error) {
        return Response.json({ error: (error as Error).message }, { status: 400 });
      }
      const call: HttpCall<unknown> = {
        method,
        path: pathname,
        params,
        query: Object.fromEntries(searchParams),
        searchParams,
        headers,
        body,
        text,
        state: played === undefined ? kept : undefined,
        webhook(to, data, options) {
          requireWebhookUrl(to);
          // Serialize now, because the route may modify the data afterwards.
          void webhook(to, JSON.stringify(data), () => watched?.isUndone === true, options);
        },
      };
      const isWatched = call.state !== undefined && (method === "POST" || method === "PATCH");
      const handled = isWatched ? watchRoute?.(`${method} ${url} ${text}`, kept) : undefined;
      const watched = played?.isRead === true ? undefined : store?.watch?.(name, call);
      const returned = await answer(call);
      handled?.();
      const response = responseOf(returned);
      if (pattern === rest[0]?.pattern && !(returned instanceof Response))
        response.headers.set(OTHER_ROUTE_HEADER, "*");
      watched?.answered(response.status);
      return response;
    }
    const names = [...Object.keys(routes), ...(recorded?.requests ?? [])].join(", ");
    if (recorded !== undefined) {
      const error = `no recorded call fits ${method} ${pathname}, with its ids and its body: record it, or add a route. There are ${names}`;
      process.stderr.write(`${error}\n`);
      return Response.json({ error }, { status: 404 });
    }
    return Response.json(
      { error: `there is no route ${method} ${pathname}, only ${names}` },
      { status: 404 },
    );
  }

  async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const fate = drawFate(settings, serving);
    const { kind } = fate;
    const result = fate.isDone ? await answer(request) : FAILURES[kind === "unavailable" ? kind : "busy"]();
    request.resume();
    await awaitFate(`${request.method} ${request.url}`, fate, CODES);
    if (kind === "lost") response.destroy();
    else await send(kind === "broken" ? FAILURES.broken() : result, response);
  }

  function listener(request: IncomingMessage, response: ServerResponse): void {
    handle(request, response).catch((error: unknown) => {
      process.stderr.write(`${request.method} ${request.url}: ${inspect(error)}\n`);
      response.writeHead(500).end();
    });
  }

  const own: HttpTls = typeof tls === "object" ? tls : {};
  const secure = { ...identity, ...own, requestCert: own.ca !== undefined } as https.ServerOptions;
  for (const { port, isSecure } of endpointsOf(settings)) {
    const server = isSecure ? https.createServer(secure, listener) : http.createServer(listener);
    server.listen(port);
  }
}

function replay(route: RecordedRoute): Response {
  const { status, headers, body } = route.answer(Date.now(), Math.random());
  return new Response(body === "" || [204, 205, 304].includes(status) ? null : body, { status, headers });
}

/**
 * @throws TypeError if the URL can never work. The retry loop would otherwise treat it like a service that is
 * down.
 */
function requireWebhookUrl(url: string): void {
  const parsed = URL.canParse(url) ? new URL(url) : null;
  const got = `got ${JSON.stringify(url)}`;
  if (parsed === null || !["http:", "https:"].includes(parsed.protocol)) {
    throw new TypeError(`webhook: expected a URL with http: or https:, such as "http://shop/paid", ${got}`);
  }
  if (parsed.username !== "" || parsed.password !== "") {
    throw new TypeError(
      `webhook: expected a URL without user and password, ${got}: send them in headers.authorization`,
    );
  }
}

interface Endpoint {
  readonly port: number;
  readonly isSecure: boolean;
}

function endpointsOf({ port, tls }: HttpSettings): readonly Endpoint[] {
  if (port !== undefined) return [{ port, isSecure: tls === undefined ? port === 443 : tls !== false }];
  const usual = [
    { port: 80, isSecure: false },
    { port: 443, isSecure: true },
  ];
  return usual.filter(({ isSecure }) => tls === undefined || isSecure === (tls !== false));
}

/**
 * Matches a route parameter, which follows `/`, `.` or `-` (`/:id.json`, `/:from-:to`), or a character to
 * escape.
 */
const PARAMETER_OR_SIGN = /(?<=[/.-]):([\p{ID_Start}_]\p{ID_Continue}*)|[^\w/-]/gu;
/** Characters that are percent-encoded in a URL. Only some Node.js versions encode `^`. */
const ENCODED = /[^!-~]|["<>^`{}]/;

/**
 * Returns a regex that matches a route's special character, either literal or percent-encoded in upper or
 * lower case.
 */
function patternOf(sign: string): string {
  if (!ENCODED.test(sign)) return `\\${sign}`;
  const encoded = encodeURIComponent(sign).replaceAll(
    /[A-F]/g,
    (digit) => `[${digit}${digit.toLowerCase()}]`,
  );
  return `(?:\\${sign}|${encoded})`;
}

/** Parses a route name such as `POST /charges/:id`. */
function readRoute(name: string): { readonly method: string; readonly pattern: RegExp } {
  const [method = "", path = ""] = name.split(" ");
  const pattern = path.replaceAll(PARAMETER_OR_SIGN, (sign, parameter?: string) =>
    parameter === undefined ? patternOf(sign) : `(?<${parameter}>[^/]+)`,
  );
  return { method, pattern: new RegExp(`^${pattern}$`) };
}

async function send(result: Response, response: ServerResponse): Promise<void> {
  const body = Buffer.from(await result.arrayBuffer());
  // Pass the headers as a list, since there may be several `set-cookie` headers.
  response.writeHead(result.status, [...result.headers].flat());
  response.end(body);
}

async function textOf(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks).toString();
}

/** @throws SyntaxError if the content type is JSON but the text is not */
function bodyOf(text: string, type = ""): unknown {
  if (text !== "" && /\bjson\b/.test(type)) return JSON.parse(text) as unknown;
  return /\bx-www-form-urlencoded\b/.test(type) ? Object.fromEntries(new URLSearchParams(text)) : text;
}

function responseOf(returned: unknown): Response {
  // Clone the response, because a route may return the same object each time and a body can be read only
  // once.
  if (returned instanceof Response) return returned.clone();
  return returned === undefined || returned === null
    ? new Response(null, { status: 204 })
    : Response.json(returned);
}
