/**
 * Collects the routes that a program registers with Express, Fastify, Koa, Hono, AdonisJS or Next.js, also
 * through NestJS.
 */
import type * as channels from "node:diagnostics_channel";
import { pushTo } from "../../../engine/kernel/collections.ts";
import type { CommonModule, ModuleClass } from "../../nodejs/program/common-modules.ts";
import type { Modules } from "../../nodejs/program/module-access.ts";
import { wrapMethod } from "../../nodejs/replacement.ts";
import { type SchemaWatch, watchSchema } from "../../workloads/graphql/watch-schema.ts";
import { type RouterWatch, watchRouter } from "../../workloads/trpc/watch-router.ts";
import { allOf, onCall, watchPackage } from "../../workloads/watch-package.ts";
import { noteRead } from "./body-reads.ts";
import { codeOf, registeringPackage, withLibraries } from "./library-routes.ts";
import { isNextServer, watchNext } from "./next-routes.ts";
import { METHODS, type Registered } from "./registered.ts";
import { watchValidators } from "./watch-validators.ts";
import { SocketWatch } from "./watch-sockets.ts";

export interface Frameworks {
  readonly routes: () => Registered[];
  /** Returns the paths of middleware, wildcard routes and routes that accept all methods. */
  readonly mounts: () => string[];
  readonly router: RouterWatch;
  readonly schema: SchemaWatch;
  readonly sockets: SocketWatch;
}

/** An entry in an Express or Koa router's stack. */
interface Layer {
  readonly path?: unknown;
  readonly methods?: readonly string[];
  readonly route?: { readonly path: unknown; readonly methods: object };
  readonly handle?: Router;
  /** The route's handlers (Koa only). */
  readonly stack?: readonly unknown[];
}
interface Router {
  readonly stack?: readonly Layer[];
}
interface ExpressApp {
  readonly lazyrouter?: unknown;
  readonly _router?: Router;
  readonly router: Router;
  path(): string;
}
interface AdonisRouter {
  /** Returns the routes, grouped by domain. */
  toJSON(): Record<string, readonly { readonly pattern: string; readonly methods: readonly string[] }[]>;
}
interface Fastify {
  addHook(
    name: string,
    hook: (route: { method: string | string[]; url: string } & Pick<Registered, "schema">) => void,
  ): void;
}

/**
 * An app may use any of Hono's routers, so all are watched. The first one to match a request is the app's.
 */
const HONO_ROUTERS = ["smart", "pattern", "linear", "reg-exp", "trie"].map(
  (name) => `hono/router/${name}-router`,
);
/** The pseudo-method under which middleware is listed. */
const ANY_METHOD = "ALL";

/**
 * Call this before the program starts, and await `ready` if set. Hono and Next.js routes appear after the
 * first request.
 *
 * @param file the program's entry file
 */
export function watchFrameworks(
  modules: Modules,
  file: string,
): Frameworks & { readonly ready: Promise<unknown> | undefined } {
  const readers: (() => Registered[])[] = [];
  const mounts = new WeakMap<object, unknown>();
  /**
   * Maps each layer or handler to the package that first registered it. Mounting a router may register its
   * handlers again.
   */
  const registrars = new Map<unknown, string | undefined>();
  const registrarOf = (key: unknown): string | undefined =>
    (registrars.has(key) ? registrars : registrars.set(key, registeringPackage())).get(key);
  const routesOf = (router: Router | undefined, prefix = "") =>
    routesIn(router, prefix, { mounts, registrars });

  const added = new Map<object, Registered[]>();
  let honoRoot: object | undefined;
  readers.push(() => added.get(honoRoot ?? {}) ?? []);

  function watchHono(exports: unknown): void {
    const [, { prototype }] = Object.entries(exports as object).find(([name]) =>
      /^(?!Prepared)\w+Router$/.test(name),
    ) as [string, { prototype: object }];
    onCall(prototype, "add", (router: object, method: string, path: string, handler: unknown) => {
      const library = registrarOf(innermost([handler].flat()[0]));
      pushTo(added, router, { method, path: path.replaceAll(/\{[^/]*\}/g, ""), library });
    });
    onCall(prototype, "match", (router: object) => (honoRoot ??= router));
  }

  function watchAdonis(exports: unknown): void {
    onCall(
      (exports as { Router: { prototype: object } }).Router.prototype,
      "commit",
      (router: AdonisRouter) =>
        readers.push(() =>
          Object.values(router.toJSON())
            .flat()
            .flatMap(({ pattern, methods }) => methods.map((method) => ({ method, path: pattern }))),
        ),
    );
  }

  function watchKoaRouter(exports: unknown): void {
    const { prototype } = (Reflect.get(exports as object, "default") ?? exports) as { prototype: object };
    onCall(prototype, "register", (_, _path, _methods, handlers: unknown) =>
      registrarOf([handlers].flat().at(-1)),
    );
  }

  const validatorAt = watchValidators(modules.global);
  modules.patchEsModules(validatorAt);

  const sockets = new SocketWatch();

  function loaded(module: CommonModule, path: string): void {
    const exports = module.exports as new (...args: unknown[]) => object;
    if (/\/(?:express\/lib\/router|node_modules\/router\/lib)\/layer\.js$/.test(path)) {
      // Record each layer's mount path, because Express itself keeps only a regular expression for it.
      module.exports = new Proxy(exports, {
        construct(target, args: unknown[]) {
          const layer = new target(...args);
          mounts.set(layer, args[0]);
          registrarOf(layer);
          return layer;
        },
      });
    } else if (path.endsWith("/express/lib/application.js"))
      onCall(exports, "init", (app: ExpressApp) =>
        readers.push(() => routesOf(app.lazyrouter ? app._router : app.router, app.path())),
      );
    else if (path.endsWith("/koa/lib/application.js"))
      onCall(exports.prototype, "use", (_, middleware?: { router?: Router }) =>
        readers.push(() => routesOf(middleware?.router)),
      );
    else if (/\/(?:@koa\/|koa-)router\/(?:lib\/router|dist\/index)\.js$/.test(path)) watchKoaRouter(exports);
    else if (isNextServer(path)) watchNext(module, (routes) => readers.push(() => routes));
    // AdonisJS 5 is CommonJS, so it is hooked here as it loads.
    else if (path.endsWith("/@adonisjs/http-server/build/src/Router/index.js")) watchAdonis(exports);
    else if (validatorAt(path) !== undefined) module.exports = validatorAt(path)?.(exports);
    else sockets.loaded(module, path);
  }

  const { prototype } = modules.builtIn("module") as ModuleClass;
  wrapMethod<CommonModule["load"]>(
    prototype as object,
    "load",
    (load) =>
      function (this: CommonModule, path) {
        load.call(this, path);
        loaded(this, path.replaceAll("\\", "/"));
      },
  );
  (modules.builtIn("diagnostics_channel") as typeof channels).subscribe(
    "fastify.initialization",
    (message) => {
      (message as { fastify: Fastify }).fastify.addHook("onRoute", ({ method, url, schema }) => {
        const library = registeringPackage();
        readers.push(() => [method].flat().map((each) => ({ method: each, path: url, schema, library })));
      });
    },
  );
  const [router, schema] = [watchRouter(), watchSchema()];
  const all = (): Registered[] => readers.flatMap((read) => read());
  return {
    ready: allOf([
      ...HONO_ROUTERS.map((name) => watchPackage(modules, file, name, watchHono)),
      watchPackage(modules, file, "@adonisjs/core/http", (exports) => {
        watchAdonis(exports);
        watchAdonisInput(exports);
      }),
      router.start(modules, file),
      schema.start(modules, file),
    ]),
    routes: () => withLibraries(callable(all()), (name) => codeOf(name, modules)),
    mounts: () => [
      ...new Set(
        all()
          .filter(({ method, path }) => method === ANY_METHOD || /\*|trpc/.test(path))
          .map(({ path }) => path.replace(/\/?(?:\{?\/?\*.*)?$/, "").replaceAll(/\/+/g, "/"))
          .filter((path) => path.startsWith("/")),
      ),
    ],
    router,
    schema,
    sockets,
  };
}

/** Unwraps a handler. Hono wraps the handlers of a mounted sub-app that has its own error handler. */
function innermost(handler: unknown): unknown {
  const { __COMPOSED_HANDLER: inner } = Object(handler) as { __COMPOSED_HANDLER?: unknown };
  return inner === undefined ? handler : innermost(inner);
}

/**
 * Records field reads through `request.input()` and `only()`, since AdonisJS copies the body before a handler
 * sees it.
 */
function watchAdonisInput(exports: unknown): void {
  const { Request, HttpRequest = Request } = exports as Record<string, { prototype: object }>;
  function note(request: { all(): object }, names: string | string[]): void {
    for (const name of [names].flat()) if (!name.startsWith("_") && !(name in request.all())) noteRead(name);
  }
  onCall(HttpRequest?.prototype, ["input", "only"], note);
}

function routesIn(
  router: Router | undefined,
  prefix: string,
  seen: { mounts: WeakMap<object, unknown>; registrars: Map<unknown, string | undefined> },
): Registered[] {
  const texts = (paths: unknown): string[] => [paths].flat().filter((each) => typeof each === "string");
  return (router?.stack ?? []).flatMap((layer) => {
    const methods = layer.methods ?? (layer.route && Object.keys(layer.route.methods));
    if (methods === undefined)
      return texts(seen.mounts.get(layer))
        .slice(0, 1)
        .flatMap((path) => [
          { method: ANY_METHOD, path: prefix + path },
          ...routesIn(layer.handle, prefix + path, seen),
        ]);
    // A route with this many methods was registered with `all()`, so treat it as middleware.
    const own = methods.length > 2 * METHODS.length ? [ANY_METHOD] : methods;
    return texts((layer.route ?? layer).path).flatMap((path) =>
      own.map((method) => ({
        method: method.toUpperCase().replace("_ALL", ANY_METHOD),
        path: path === "/" ? prefix || "/" : prefix + path,
        library: seen.registrars.get(layer.stack?.at(-1) ?? layer),
      })),
    );
  });
}

/**
 * Drops wildcard routes and duplicates, and strips regex constraints and optional markers from path
 * parameters.
 */
function callable(routes: readonly Registered[]): Registered[] {
  const plain = routes
    .map((route) => ({
      ...route,
      path: route.path.replaceAll(/(?<=:\w+)\([^/]*\)|[?{}]/g, "").replaceAll(/\/+/g, "/"),
    }))
    .filter(({ method, path }) => METHODS.includes(method) && /^\/[^\s*()]*$/.test(path));
  return [
    ...new Map(plain.map((route) => [`${route.method} ${route.path.replace(/\/$/, "")}`, route])).values(),
  ];
}
