/** Sends HTTP requests for all generated workloads, for logins, and for the `init` command. */
import { type Fields, headersFor } from "./cookies.ts";

export interface Connection {
  readonly url: string;
  readonly fetch: typeof fetch;
  readonly signal?: AbortSignal;
}

export interface EncodedRequest {
  readonly method: string;
  /** The path and the query. */
  readonly target: string;
  readonly headers: Fields;
  readonly body: string | Uint8Array<ArrayBuffer> | null;
}

export interface Received {
  readonly status: number;
  readonly headers: Headers;
  /** The response body. Empty for a server-sent event stream, which never ends. */
  readonly text: string;
  readonly location: string | undefined;
}

/** Builds a JSON `POST` if there is a body, and otherwise a `GET`. */
export const jsonRequest = (target: string, body?: object): EncodedRequest =>
  body === undefined
    ? { method: "GET", target, headers: {}, body: null }
    : { method: "POST", target, headers: { "content-type": "application/json" }, body: JSON.stringify(body) };

/**
 * Sends a request without following redirects, because their cookies would be lost. Rejects if there is no
 * response.
 */
export async function sendRequest(
  { url, fetch, signal }: Connection,
  { method, target, headers: own, body }: EncodedRequest,
  credentials: Fields = {},
): Promise<Received> {
  const given = headersFor(credentials, target);
  const cookie = [given["cookie"], own["cookie"]].filter(Boolean).join("; ");
  const response = await fetch(url + target, {
    method,
    headers: { ...own, ...given, ...(cookie !== "" && { cookie }) },
    body,
    redirect: "manual",
    signal: signal ?? null,
  });
  const { status, headers } = response;
  if (headers.get("content-type")?.startsWith("text/event-stream") === true) await response.body?.cancel();
  const text = response.bodyUsed ? "" : await response.text();
  return { status, headers, text, location: headers.get("location") ?? undefined };
}
