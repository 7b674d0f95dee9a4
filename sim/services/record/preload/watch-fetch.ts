/** Records Fetch API requests and responses that never reach a socket. */
import { types } from "node:util";
import type { RecordedCall } from "../providers/watch-calls.ts";
import type { Realm } from "./watch-runner.ts";

const { fetch: realFetch } = globalThis;

export const base64Of = async (message: Request | Response): Promise<string> =>
  Buffer.from(await message.clone().arrayBuffer()).toString("base64");

export async function exchangeOf(
  request: Request,
  body: Promise<string>,
  response: Response,
): Promise<RecordedCall> {
  const { method, url } = request;
  // Read only JSON bodies, since any other response may be an endless stream.
  const answer = /json/.test(response.headers.get("content-type") ?? "") ? await base64Of(response) : "";
  const headers = [...new Map([["host", new URL(url).host], ...request.headers])];
  return {
    atMs: 0,
    method,
    url,
    headers,
    body: await body,
    status: response.status,
    answerHeaders: [...response.headers],
    answer,
  };
}

function copyOf(...[target, init]: Parameters<typeof fetch>): Request | undefined {
  try {
    // Leave out a streamed body, since it can be read only once.
    const body = Symbol.asyncIterator in Object(init?.body) && { body: null };
    return new Request(target instanceof Request ? target.clone() : target, { ...init, ...body });
  } catch {
    return undefined;
  }
}

/**
 * Records the responses of a test's `fetch` mock, so that a stub can replay them. @returns a function that
 * stops recording
 */
export function watchMockedFetch(realm: Realm, note: (call: RecordedCall) => void): () => void {
  const { fetch: mock } = realm;
  if (mock === realFetch || typeof mock !== "function") return () => {};

  const watched = new Proxy(mock, {
    apply(_, self, args: Parameters<typeof fetch>) {
      const request = copyOf(...args);
      const answer = Reflect.apply(mock, self, args);
      // A mock may return a plain value, so wrap that. Do not wrap a promise, as the delay would let the
      // service read first.
      if (request !== undefined)
        (types.isPromise(answer) ? answer : Promise.resolve<Response>(answer))
          .then((response) =>
            exchangeOf(
              request,
              base64Of(request).catch(() => ""),
              response,
            ),
          )
          .then(note, () => {});
      return answer;
    },
  });
  Reflect.set(realm, "fetch", watched);
  return () => void (realm.fetch === watched && Reflect.set(realm, "fetch", mock));
}
