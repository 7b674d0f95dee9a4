/** Redirects the tests' `fetch` and supertest requests to the simulated service, and observes them. */
import type { Modules } from "../../nodejs/program/module-access.ts";
import { resolveInProject } from "../../nodejs/program/resolve/resolve.ts";
import type { RecordedRequest } from "../recorded/formats/recorded-request.ts";
import { fetchExchange, supertestExchange } from "./exchanges.ts";
import { requireFrom } from "./runner-modules.ts";

export interface RequestWatch {
  /**
   * Decides whether to interrupt a request in an otherwise fault-free run: `drop` never sends it, `lose`
   * hides its response.
   */
  sending(method: string): "send" | "drop" | "lose";
  answered(request: string, status: number | undefined): void;
  /** Called with each request to the service that got a response. */
  readonly onExchange?: ((exchange: RecordedRequest) => void) | undefined;
}

type Callback = (error: unknown, response?: { readonly status: number }) => void;

interface Supertest {
  readonly method: string;
  readonly url: string;
  connect(host: string): void;
  serverAddress: (app: unknown, path: string) => string;
  end: (this: Supertest, callback?: Callback) => Supertest;
}

const LOOPBACK = /^(?:localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1\])$/;
const interruption = (): Error => new TypeError("the request was interrupted");

export function routeRequests(modules: Modules, file: string, service: URL, watch: RequestWatch): void {
  const own = modules.global as unknown as typeof globalThis;
  const isLocal = (url: URL): boolean => LOOPBACK.test(url.hostname);
  /** Whether the URL points to a server that the tests started themselves. */
  const isOfTests = (url: URL): boolean => isLocal(url) && url.port !== service.port;
  const { fetch } = own;
  own.fetch = async (input, init) => {
    const request = typeof input === "object" && "url" in input ? input : undefined;
    const url = new URL(request?.url ?? input);
    if (isOfTests(url)) return fetch(input, init);
    if (isLocal(url)) url.hostname = service.hostname;
    const method = (init?.method ?? request?.method ?? "GET").toUpperCase();
    const fate = watch.sending(method);
    if (fate === "drop") throw interruption();
    let response: Response | undefined;
    try {
      const target = request === undefined ? url : new own.Request(url, request);
      if (watch.onExchange === undefined || url.origin !== service.origin)
        response = await fetch(target, init);
      else response = await fetchExchange(fetch, new own.Request(target, init), watch.onExchange);
    } finally {
      watch.answered(`${method} ${url.pathname}`, response?.status);
    }
    if (fate === "lose") throw interruption();
    return response;
  };

  if (resolveInProject("supertest", file) === null) return;
  const { prototype } = (requireFrom(modules, file)("supertest") as { Test: { prototype: Supertest } }).Test;
  const { end } = prototype;
  prototype.serverAddress = (_app, path) => service.origin + path;
  prototype.end = function (callback) {
    const url = new URL(this.url.includes("://") ? this.url : `http://${this.url}`);
    if (isOfTests(url)) return end.call(this, callback);
    if (isLocal(url)) this.connect(service.hostname);
    const fate = watch.sending(this.method);
    if (fate === "drop") {
      own.setImmediate(() => callback?.(interruption()));
      return this;
    }
    const exchangeOf = supertestExchange(this, service);
    return end.call(this, (error, response) => {
      watch.answered(`${this.method} ${url.pathname}`, response?.status);
      if (response !== undefined && (isLocal(url) || url.origin === service.origin))
        watch.onExchange?.(exchangeOf(response));
      if (fate === "lose") callback?.(interruption());
      else callback?.call(this, error, response);
    });
  };
}
