/** Looks for an OpenAPI description, among the project's files and at the running program. */
import { WorkloadError } from "../../workloads/generated-workload.ts";
import { readDescription } from "../../workloads/openapi/read-description.ts";
import { type Route, routesOf } from "../../workloads/openapi/routes.ts";
import { findNamed } from "../project/own-files.ts";
import type { Caller } from "./caller.ts";
import { fullPath } from "./find-login.ts";
import type { Registered } from "./frameworks.ts";

export interface Description {
  /** The first argument of `openapi()`. */
  readonly source: string;
  readonly routes: readonly Route[];
  /** If the description's own is not where the program has the routes. */
  readonly basePath?: string;
}

const FILE = /(?:openapi|swagger|^api(?:-?(?:docs?|spec))?\.).*(?:json|ya?ml)$/i;
export const ABOUT_DOCS = /swagger|openapi|\b(?:docs?|documentation|reference|spec)\b|-(?:json|yaml)$/i;
/** Middleware serves these without a route. */
const USUAL_PATHS = ["/openapi.json", "/swagger.json", "/api-docs.json", "/api-docs", "/openapi.yaml"];

export const descriptionFiles = (folder: string): string[] => findNamed(folder, FILE);

/** Empty if it is none. @param file the machine file */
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

export async function servedDescription(
  caller: Caller,
  registered: readonly Registered[],
  file: string,
  notes: Set<string>,
): Promise<Description[]> {
  const own = registered.filter(
    ({ method, path }) => method === "GET" && ABOUT_DOCS.test(path) && !/:|\.js$/.test(path),
  );
  for (const path of new Set([...own.map((route) => route.path), ...USUAL_PATHS])) {
    const { status, text } = await caller.get(path);
    if (status === 200 && /^\s*\{.*"(?:openapi|swagger)":|^openapi:/s.test(text))
      return tryDescription(`GET ${path}`, Buffer.from(text), file, notes);
  }
  return [];
}

const patternOf = (path: string): string => path.replaceAll(/\{[^}]*\}|:\w+/g, ":").replace(/\/$/, "");

/** The first that has most of the program's routes, and says what they take. */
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
    if (routes.length > 0 && (known.size === 0 || (2 * matches(best) >= known.size && hasBodies)))
      return best;
    notes.add(
      `${source} is not used: it describes ${hasBodies ? `${matches(best)} of the program's ${known.size} routes` : "no request bodies"}`,
    );
  }
  return undefined;
}

/** NestJS writes such schemas if its compiler plugin has not run. */
function isBlank(schema: unknown): boolean {
  const { properties } = Object(schema) as { readonly properties?: object };
  return properties !== undefined && Object.keys(properties).length === 0;
}
