/** Looks for an OpenAPI description in the project's files and on the running program. */
import { textsInPackages } from "../../nodejs/program/sources.ts";
import { WorkloadError } from "../../workloads/generated-workload.ts";
import { readDescription } from "../../workloads/openapi/read-description.ts";
import { fullPath, type Route, routesOf } from "../../workloads/openapi/routes.ts";
import { type Ask, findDescription } from "../../workloads/openapi/served-description.ts";
import { says } from "../../workloads/request-names.ts";
import { findNamed } from "../project/own-files.ts";
import type { Frameworks } from "./frameworks.ts";
import type { Registered } from "./registered.ts";

export interface Description {
  /** The file path or request to pass as the first argument of `openapi()`. */
  readonly source: string;
  readonly routes: readonly Route[];
  /** Set if the program serves the routes under a different base path than the description states. */
  readonly basePath?: string;
}

const FILE = /(?:openapi|swagger|^api(?:-?(?:docs?|spec))?\.).*(?:json|ya?ml)$/i;
export const ABOUT_DOCS = /swagger|openapi|\b(?:docs?|documentation|reference|specs?|oas)\b|-(?:json|yaml)$/i;
const PATH = /^\/\w[\w./-]*$/;
const VIEWER_NAME = /redoc|scalar|explorer/i;
/** The maximum number of paths to try from each group of less likely candidates. */
const OTHERS_MAX = 100;

export const descriptionFiles = (folder: string): string[] => findNamed(folder, FILE);

/**
 * Parses `content` as an OpenAPI description, or returns an empty list if it is not one. `file` is the
 * machine file.
 */
export function tryDescription(
  source: string,
  content: string | Uint8Array,
  file: string,
  notes: Set<string>,
): Description[] {
  try {
    return [{ source, routes: routesOf(readDescription(content, file).document) }];
  } catch (error) {
    if (!(error instanceof WorkloadError)) throw error;
    if (!error.message.includes("is not OpenAPI")) notes.add(`${source} is not used: ${error.message}`);
    return [];
  }
}

/**
 * Yields paths that may serve the description, likeliest first: registered routes, and string literals that
 * middleware may match.
 */
function* pathsOf(frameworks: Frameworks, texts: readonly string[]): Generator<string> {
  const isLikely = (path: string): boolean => ABOUT_DOCS.test(path) || VIEWER_NAME.test(path);
  const mounts = frameworks.mounts().filter((path) => path !== "/");
  const registered = frameworks.routes();
  const routes = registered.flatMap(({ method, path }) => (method === "GET" ? path : []));
  const literals = texts.filter((text) => PATH.test(text));
  const unregistered = literals.filter((text) => !registered.some(({ path }) => path.endsWith(text)));
  const below = (paths: readonly string[]): string[] =>
    mounts.flatMap((mount) => paths.map((path) => mount + path)).slice(0, OTHERS_MAX);
  const own = [...routes, ...mounts, ...unregistered];
  yield* own.filter(isLikely);
  yield* own.filter((path) => !isLikely(path) && !path.includes(":")).slice(0, OTHERS_MAX);
  const ofPackages = textsInPackages(/swagger|openapi/i).filter((text) => PATH.test(text) && isLikely(text));
  yield* ofPackages.slice(0, OTHERS_MAX);
  yield* below([...unregistered.filter(isLikely), ...ofPackages]);
}

/**
 * Requests likely paths until one returns an OpenAPI description. `texts` are the string literals in the
 * program's source code.
 */
export async function servedDescription(
  ask: Ask,
  frameworks: Frameworks,
  texts: readonly string[],
  file: string,
  notes: Set<string>,
): Promise<Description[]> {
  const asked = new Set<string>();
  for (const path of pathsOf(frameworks, texts)) {
    if (asked.has(path) || /:|\.js$/i.test(path) || says("sign-out", path)) continue;
    asked.add(path);
    const found = await findDescription(ask, path);
    if (!("description" in found)) continue;
    // If the API description is in a script, use the path of its page, since requesting the page may be what
    // fills it in.
    const source = `GET ${found.path.endsWith(".js") ? path : found.path}`;
    return tryDescription(source, Buffer.from(found.description), file, notes);
  }
  return [];
}

/** Normalizes a route path by removing its query and the names of its parameters. */
export const patternOf = (path: string): string =>
  path.replace(/\/?(?:\?.*)?$/, "").replaceAll(/\{[^}]*\}|:\w+/g, ":");

/**
 * Returns the first description that covers at least half of the program's routes and describes request
 * bodies.
 */
export function chooseDescription(
  descriptions: readonly Description[],
  registered: readonly Registered[],
  notes: Set<string>,
): Description | undefined {
  const known = new Set(registered.map(({ method, path }) => `${method} ${patternOf(path)}`));
  const matches = ({ routes }: Description): number =>
    routes.filter((route) => known.has(`${route.method} ${patternOf(fullPath(route))}`)).length;
  const prefixes = new Set(
    registered.flatMap(({ path }) => [1, 2, 3].map((count) => path.split("/").slice(0, count).join("/"))),
  );
  for (const description of descriptions) {
    const { source, routes } = description;
    const moved = [...prefixes].map((basePath) => ({
      source,
      basePath,
      routes: routes.map((route) => ({ ...route, basePath })),
    }));
    const [best = description] = [description, ...moved].toSorted((a, b) => matches(b) - matches(a));
    const posts = routes.filter(({ method }) => method === "POST");
    const hasBodies =
      posts.length === 0 || posts.some(({ body }) => body !== undefined && !isBlank(body.media["schema"]));
    if (routes.length > 0 && (known.size === 0 || (2 * matches(best) >= known.size && hasBodies))) {
      // Withdraw any earlier rejection note: the description may have been incomplete before the login.
      for (const note of notes) if (note.startsWith(`${source} is not used`)) notes.delete(note);
      return best;
    }
    notes.add(
      `${source} is not used: it describes ${hasBodies ? `${matches(best)} of the program's ${known.size} routes` : "no request bodies"}`,
    );
  }
  return undefined;
}

/**
 * Whether an object schema has no properties. NestJS emits such schemas if its compiler plugin has not run.
 */
function isBlank(schema: unknown): boolean {
  const { properties } = Object(schema) as { readonly properties?: object };
  return properties !== undefined && Object.keys(properties).length === 0;
}
