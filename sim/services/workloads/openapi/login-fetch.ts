/**
 * A `fetch` for `login` functions. It also accepts an operation such as `mutation login` as the URL, and its
 * input as the body.
 */
import { didYouMean } from "../../../engine/text/suggest.ts";
import { encodeRequest } from "./encode-request.ts";
import { jsonOf, textOf } from "./json.ts";
import type { Route } from "./routes.ts";

export function loginFetch(plain: typeof fetch, url: string, routes: readonly Route[]): typeof fetch {
  return async (target, init) => {
    if (typeof target !== "string" || !/^(?:mutation|query) /.test(target)) return plain(target, init);
    const route = routes.find(({ label }) => label === target);
    if (route?.procedure === undefined) {
      const labels = routes.map(({ label }) => label);
      throw new Error(`there is no operation "${target}"${didYouMean(target, labels)}`);
    }
    const input = jsonOf(textOf(init?.body) || "{}") as Record<string, unknown>;
    const request = encodeRequest(route, { body: input, query: input });
    const response = await plain(url + request.target, {
      ...init,
      method: request.method,
      headers: { ...request.headers, ...Object.fromEntries(new Headers(init?.headers)) },
      body: request.body,
    });
    const { status, body } = route.procedure.decode(response.status, jsonOf(await response.text()));
    const text = JSON.stringify(typeof body === "string" && status < 300 ? { token: body } : body);
    return new (response.constructor as typeof Response)(text, { status, headers: response.headers });
  };
}
