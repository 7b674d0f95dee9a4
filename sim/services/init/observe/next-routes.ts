/** Gets the route handlers and API routes of a Next.js build from the running Next.js server. */
import type { CommonModule } from "../../nodejs/program/common-modules.ts";
import { wrapMethod } from "../../nodejs/replacement.ts";
import { METHODS, type Registered } from "./registered.ts";

/** Maps each page or route to its built file, relative to `distDir/server`. */
type Manifest = Readonly<Record<string, string>> | undefined;

export interface NextServer {
  readonly distDir: string;
  readonly nextConfig: { readonly basePath?: string; readonly trailingSlash?: boolean };
  getAppPathsManifest(): Manifest;
  getPagesManifest(): Manifest;
  getMiddlewareManifest(): { readonly functions?: object } | null;
}

interface Built {
  readonly routeModule: { readonly userland: Record<string, unknown>; ensureUserland?(): Promise<void> };
}

export const isNextServer = (file: string): boolean => file.endsWith("/next/dist/server/next-server.js");

/**
 * Hooks the start of a Next.js server, and calls `found` with its routes before it responds to its first
 * request.
 */
export function watchNext(module: CommonModule, found: (routes: Registered[]) => void): void {
  wrapMethod<() => Promise<void>>(
    (module.exports as { default: { prototype: object } }).default.prototype,
    "prepareImpl",
    (prepare) =>
      async function (this: NextServer) {
        await prepare.call(this);
        found(await nextRoutes(this, (file) => module.require(file)).catch(() => []));
      },
  );
}

export async function nextRoutes(server: NextServer, load: (file: string) => unknown): Promise<Registered[]> {
  /** Returns the HTTP methods that a route file exports, or undefined if the file cannot be loaded. */
  async function exportedBy(file: string): Promise<string[] | undefined> {
    try {
      const { routeModule } = (await load(`${server.distDir}/server/${file}`)) as Built;
      await routeModule.ensureUserland?.();
      return METHODS.filter((method) => routeModule.userland[method] !== undefined);
    } catch {
      return undefined;
    }
  }
  const routes: Registered[] = [];
  function add(page: string, methods: readonly string[] | undefined): void {
    const place = { path: pathOf(page, server.nextConfig), ...(page.includes("[...") && { hasRest: true }) };
    for (const method of methods ?? METHODS)
      routes.push({ method, ...place, ...(methods === undefined && { takesAnyMethod: true }) });
  }
  // Edge routes run in a sandbox and cannot be loaded as Node.js modules.
  const onEdge = server.getMiddlewareManifest()?.functions ?? {};
  for (const [page, file] of Object.entries(server.getAppPathsManifest() ?? {}))
    if (page.endsWith("/route"))
      add(
        page.replace(/\/route$|\/\([^/]*\)(?=\/)|\/@[^/]*/g, ""),
        page in onEdge ? undefined : await exportedBy(file),
      );
  for (const page of Object.keys(server.getPagesManifest() ?? {}))
    if (/^\/api(?:\/|$)/.test(page)) add(page, undefined);
  return routes;
}

/** Converts a Next.js page name to a route path: `/notes/[note-id]/[[...rest]]` becomes `/notes/:note_id`. */
function pathOf(page: string, { basePath = "", trailingSlash }: NextServer["nextConfig"]): string {
  const path = page
    .replace(/\/\[\[.*\]\]$/, "")
    .replaceAll(/\[(?:\.{3})?([^\]]+)\]/g, (_, name: string) => `:${name.replaceAll(/\W/g, "_")}`)
    .replaceAll("%5F", "_");
  // With `trailingSlash`, Next.js redirects every path except file names to the form that ends in a slash.
  return basePath + path + (trailingSlash === true && !/\.\w+$/.test(path) ? "/" : "") || "/";
}
