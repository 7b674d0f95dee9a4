/** Distinguishes routes that a library mounts, such as those of Bull Board, from the project's own routes. */
import type { existsSync, readFileSync } from "node:fs";
import { counted } from "../../../engine/check/wording.ts";
import { tryOr } from "../../../engine/kernel/try-or.ts";
import { framesAbove } from "../../calls/user-stack.ts";
import type { Modules } from "../../nodejs/program/module-access.ts";
import { placesByFile } from "../../nodejs/program/places.ts";
import type { Registered } from "./registered.ts";

/** Web frameworks register routes on behalf of their callers, so they are never the owner of a route. */
const FRAMEWORK =
  /^(?:express|router|fastify|avvio|hono|koa-router|@koa\/router|@nestjs\/(?:core|platform-\w+)|@(?:adonisjs|trpc)\/.*)$/;

/** Returns the name of the installed package that contains a path or stack frame. */
export const packageIn = (path: string): string | undefined =>
  /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1];

/** Returns the package that is currently registering a route, or undefined if the project's own code is. */
export function registeringPackage(): string | undefined {
  return framesAbove(registeringPackage)
    .map((frame) => frame.getFileName() ?? "")
    .filter((file) => placesByFile.has(file))
    .map(packageIn)
    .find((name) => !FRAMEWORK.test(name ?? ""));
}

/** Returns the source of all loaded files from a package and from other packages in the same npm scope. */
export function codeOf(name: string, modules: Modules): string {
  const files = modules.builtIn("fs") as { existsSync: typeof existsSync; readFileSync: typeof readFileSync };
  const own = [...placesByFile.keys()].filter(
    (file) => packageIn(file)?.split("/")[0] === name.split("/")[0],
  );
  const read = (file: string): string => (files.existsSync(file) ? files.readFileSync(file, "utf8") : "");
  // Once the program has exited, its files can no longer be read.
  return tryOr(() => own.map(read).join("\n"), "");
}

/**
 * Clears `library` on routes that really belong to the project. A decorator or tracing package may register
 * the project's handlers, so a package owns its routes only if its code contains at least half of their
 * paths. If the project has no writing route of its own, the library routes are tested instead.
 *
 * @param routes each with the package that registered it
 */
export function withLibraries(routes: readonly Registered[], codeOf: (name: string) => string): Registered[] {
  function hasPaths(name: string): boolean {
    const code = codeOf(name);
    // Compare only the last path segment, because the earlier ones depend on where the project mounted the
    // library.
    const ends = routes.flatMap(({ library, path }) =>
      library === name ? (path.match(/\/[\w-]+(?=\/|$)/g)?.at(-1) ?? []) : [],
    );
    const written = ends.filter((end) => new RegExp(`(?<!\\.)${end}(?:["'\`]|/[:"'\`])`).test(code));
    return 2 * written.length >= Math.max(ends.length, 1);
  }
  const libraries = new Set([...new Set(routes.flatMap(({ library }) => library ?? []))].filter(hasPaths));
  const isOwn = ({ library }: Registered): boolean => !libraries.has(library ?? "");
  const hasOwn = routes.some((route) => route.method !== "GET" && isOwn(route));
  return routes.map((route) => (hasOwn && !isOwn(route) ? route : { ...route, library: undefined }));
}

/**
 * Returns a phrase such as `9 writing routes of @bull-board/express`, or undefined if libraries have no
 * writing routes.
 */
export function libraryWrites(routes: readonly Registered[]): string | undefined {
  const names = routes.flatMap(({ method, library }) => (method === "GET" ? [] : (library ?? [])));
  if (names.length === 0) return undefined;
  return `${counted(names.length, "writing route")} of ${[...new Set(names)].join(" and ")}`;
}
