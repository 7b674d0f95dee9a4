/** Asks Express, Fastify, Koa and Hono for the routes that a running program has registered. NestJS uses one of the first two. */
import type * as channels from "node:diagnostics_channel";
import type { CommonModule, ModuleClass } from "../../nodejs/program/common-modules.ts";
import type { Modules } from "../../nodejs/program/modules.ts";
import { resolveInProject } from "../../nodejs/program/resolve/resolve.ts";
import { wrapMethod } from "../../nodejs/replacement.ts";
import { type FieldError, noteMissing } from "./body-reads.ts";

export interface Registered {
  readonly method: string;
  /** Such as `/notes/:id`. */
  readonly path: string;
  /** Fastify's. */
  readonly schema?: { readonly body?: unknown; readonly querystring?: unknown } | undefined;
}

/** Of a router of Express or Koa. */
interface Layer {
  readonly path?: unknown;
  readonly methods?: readonly string[];
  readonly route?: { readonly path: unknown; readonly methods: object };
  readonly handle?: Router;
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
interface Fastify {
  addHook(
    name: string,
    hook: (route: { method: string | string[]; url: string } & Pick<Registered, "schema">) => void,
  ): void;
}

const METHODS = ["GET", "POST", "PUT", "PATCH", "DELETE"];
const HONO_ROUTER = "hono/router/smart-router";

/** Calls the listener before each call of a method. */
function onCall(owner: unknown, method: string, listener: (self: never, ...args: never[]) => void): void {
  wrapMethod<(...args: never[]) => unknown>(
    owner as object,
    method,
    (original) =>
      function (this: never, ...args) {
        listener(this, ...args);
        return original.apply(this, args);
      },
  );
}

/**
 * Call it before the program starts, and wait for `ready` if there is one. Hono's routes are known after the first request.
 *
 * @param file of the program
 */
export function watchFrameworks(
  modules: Modules,
  file: string,
): { ready: Promise<void> | undefined; routes: () => Registered[] } {
  const readers: (() => Registered[])[] = [];
  const mounts = new WeakMap<object, unknown>();

  function watchHono(exports: unknown): void {
    const { prototype } = (exports as { SmartRouter: { prototype: object } }).SmartRouter;
    const added = new Map<object, Registered[]>();
    let root: object | undefined;
    onCall(prototype, "add", (router: object, method: string, path: string) =>
      added.set(router, [...(added.get(router) ?? []), { method, path: path.replaceAll(/\{[^/]*\}/g, "") }]),
    );
    onCall(prototype, "match", (router: object) => (root ??= router));
    readers.push(() => added.get(root ?? {}) ?? []);
  }

  function loaded(module: CommonModule, path: string): void {
    const exports = module.exports as new (...args: unknown[]) => object;
    if (/\/(?:express\/lib\/router|node_modules\/router\/lib)\/layer\.js$/.test(path)) {
      // A layer keeps only a regular expression of the path at which it is mounted.
      module.exports = new Proxy(exports, {
        construct(target, args: unknown[]) {
          const layer = new target(...args);
          mounts.set(layer, args[0]);
          return layer;
        },
      });
    } else if (path.endsWith("/express/lib/application.js"))
      onCall(exports, "init", (app: ExpressApp) =>
        readers.push(() => routesIn(app.lazyrouter ? app._router : app.router, app.path(), mounts)),
      );
    else if (path.endsWith("/koa/lib/application.js"))
      onCall(exports.prototype, "use", (_, middleware?: { router?: Router }) =>
        readers.push(() => routesIn(middleware?.router, "", mounts)),
      );
    else if (path.endsWith("/hono/dist/cjs/router/smart-router/router.js")) watchHono(exports);
    else if (path.endsWith("/class-validator/cjs/validation/Validator.js")) watchValidator(exports);
    // `Model.create(body)` reads only the fields that are there.
    else if (path.endsWith("/mongoose/lib/error/validation.js"))
      onCall(exports.prototype, "addError", (_, property: string, error?: { kind?: string }) =>
        noteMissing(error?.kind === "required" ? [{ property }] : []),
      );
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
        readers.push(() => [method].flat().map((each) => ({ method: each, path: url, schema })));
      });
    },
  );
  return {
    ready:
      resolveInProject(HONO_ROUTER, file) === null
        ? undefined
        : modules.import(HONO_ROUTER).then(watchHono, () => {}),
    routes: () => callable(readers.flatMap((read) => read())),
  };
}

function watchValidator(exports: unknown): void {
  const { prototype } = (exports as { Validator: { prototype: object } }).Validator;
  wrapMethod<(...args: never[]) => Promise<FieldError[]>>(
    prototype,
    "validate",
    (validate) =>
      async function (this: unknown, ...args) {
        const errors = await validate.apply(this, args);
        noteMissing(errors);
        return errors;
      },
  );
}

function routesIn(
  router: Router | undefined,
  prefix: string,
  mounts: WeakMap<object, unknown>,
): Registered[] {
  const texts = (paths: unknown): string[] => [paths].flat().filter((each) => typeof each === "string");
  return (router?.stack ?? []).flatMap((layer) => {
    const methods = layer.methods ?? (layer.route && Object.keys(layer.route.methods));
    if (methods === undefined)
      return texts(mounts.get(layer))
        .slice(0, 1)
        .flatMap((path) => routesIn(layer.handle, prefix + path, mounts));
    // `all` is for middleware.
    if (methods.length > 2 * METHODS.length) return [];
    return texts((layer.route ?? layer).path).flatMap((path) =>
      methods.map((method) => ({
        method: method.toUpperCase(),
        path: path === "/" ? prefix || "/" : prefix + path,
      })),
    );
  });
}

/** Without wildcards, and without the patterns and optional marks of parameters. */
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
