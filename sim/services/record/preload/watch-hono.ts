/**
 * Records Hono's `app.request` and `testClient`, which bypass Node.js. Apps are found as their constructor
 * calls `Object.assign`.
 */
import { base64Of, exchangeOf } from "./watch-fetch.ts";
import type { Hooks } from "./hooks.ts";
import type { BeginRequest } from "./watch-requests.ts";
import type { Realm } from "./watch-runner.ts";

interface App {
  fetch: (request: Request, ...rest: unknown[]) => Response | Promise<Response>;
  readonly router: {
    match(method: string, path: string): [[unknown, Record<string, string | number>][], string[]?];
  };
}

function parametersOf({ router }: App, { method, url }: Request): string[] {
  const [handlers, values] = router.match(method, new URL(url).pathname);
  return handlers.flatMap(([, own]) =>
    Object.values(own ?? {}).map((each) => String(values?.[each as number] ?? each)),
  );
}

export function watchHono(realm: Realm, hooks: Hooks, begin: BeginRequest): void {
  const apps = new WeakSet<App>();
  function watch(app: App): void {
    const { fetch } = app;
    apps.add(app);
    app.fetch = (request, ...rest) => {
      let finish: ((response: Response) => Promise<void>) | undefined;
      hooks.safely(() => {
        // Skip a request that came through a socket, since it was already recorded there.
        if ("incoming" in Object(rest[0])) return;
        const [body, begun] = [base64Of(request).catch(() => ""), begin(app, 0)];
        finish = async (response) =>
          begun.end(await exchangeOf(request, body, response), parametersOf(app, request));
      });
      const response = fetch(request, ...rest);
      // Record before returning the response, since the process may exit right after its last test.
      const noted = async (answer: Response): Promise<Response> => (
        await finish?.(answer).catch(() => {}),
        answer
      );
      if (finish !== undefined && "then" in response) return response.then(noted);
      void noted(response as Response);
      return response;
    };
  }
  const original = realm.Object.assign.bind(undefined);
  realm.Object.assign = function assign(target: object, ...sources: unknown[]): object {
    const isApp =
      target &&
      Object.hasOwn(target, "getPath") &&
      Object.hasOwn(target, "fetch") &&
      Object.hasOwn(target, "routes");
    if (isApp && !apps.has(target as App)) watch(target as App);
    return original(target, ...sources) as object;
  };
}
