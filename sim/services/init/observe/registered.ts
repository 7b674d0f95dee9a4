import { isWriteKind } from "../../workloads/request-names.ts";
export interface Registered {
  readonly method: string;
  /** The path pattern, such as `/notes/:id`. */
  readonly path: string;
  /** The route's validation schema (Fastify only). */
  readonly schema?: { readonly body?: unknown; readonly querystring?: unknown } | undefined;
  /** Whether the route also serves every path below its own. */
  readonly hasRest?: boolean;
  /**
   * Whether one handler receives all HTTP methods. The route is then listed once per method, though it may
   * not support them all.
   */
  readonly takesAnyMethod?: boolean;
  /** The package that registered the route, unless the project did so itself. */
  readonly library?: string | undefined;
}

export const METHODS = ["GET", "POST", "PUT", "PATCH", "DELETE"];

/** Lists the project's own writing routes, such as `PUT /notes/:id`, `ANY /api/tags` or `PUT /files/*`. */
export const writingRoutes = (routes: readonly Registered[]): string[] => [
  ...new Set(
    routes
      .filter(({ method, path, library }) => library === undefined && isWriteKind(`${method} ${path}`))
      .map(
        ({ method, path, takesAnyMethod, hasRest }) =>
          `${takesAnyMethod ? "ANY" : method} ${hasRest ? path.replace(/\/?$/, "/*") : path}`,
      ),
  ),
];
