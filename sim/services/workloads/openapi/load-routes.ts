/**
 * Collects a service's operations from its OpenAPI description, route table, GraphQL schema and tRPC router.
 */
import { credentialsOf } from "../credentials.ts";
import type { OpenapiSettings } from "../declarations.ts";
import {
  type Client,
  FINAL_CHECK,
  noteOf,
  onceWithoutFaults,
  TIMEOUT_MS_MIN,
  type WorkloadContext,
  WorkloadError,
} from "../generated-workload.ts";
import { watchSchema } from "../graphql/watch-schema.ts";
import { descriptionOf, type Shape } from "../route-table.ts";
import { jsonRequest, sendRequest } from "../send-request.ts";
import { watchRouter } from "../trpc/watch-router.ts";
import type { Watch } from "../watch-package.ts";
import { type Procedure, procedureRoutes } from "./procedures.ts";
import { readDescription } from "./read-description.ts";
import { type Route, routesOf } from "./routes.ts";
import { type Ask, findDescription } from "./served-description.ts";

interface Sources {
  readonly description: string | object;
  readonly graphql?: { readonly path: string; readonly schema?: readonly string[] | undefined } | undefined;
  readonly basePath?: string | undefined;
  readonly routes?: Readonly<Record<string, Shape>>;
  readonly trpc?: string | undefined;
}

/** @throws WorkloadError if a description or schema cannot be read */
export async function loadRoutes(
  { description, basePath, routes: table = {}, graphql, trpc }: Sources,
  context: WorkloadContext,
): Promise<{ routes: Route[]; notes: string[] }> {
  const isServed = typeof description === "string" && description.startsWith("GET /");
  const { document, unfollowed, ignored } = readDescription(
    isServed ? await withService(context, "description", (ask) => servedAt(description, ask)) : description,
    context.file,
  );
  const notes = [
    ...noteOf("these schema references are not fetched, so any value fits", unfollowed),
    ...noteOf("ignored beside a $ref, as OpenAPI 3.0 demands (use allOf)", ignored),
  ];
  const procedures: Procedure[] = [];
  if (graphql !== undefined) {
    const { introspect, readSchema, schemaOf } = await import("../graphql/read-schema.ts");
    const { graphqlProcedures } = await import("../graphql/graphql-procedures.ts");
    const watch = watchSchema();
    const schema =
      graphql.schema === undefined
        ? schemaOf(
            await withService(context, "graphql", (ask) => introspect(ask, graphql.path, watch), watch),
          )
        : readSchema(graphql.schema, context.file);
    procedures.push(...graphqlProcedures(schema, graphql.path));
  }
  if (trpc !== undefined) {
    const { trpcProcedures } = await import("../trpc/trpc-procedures.ts");
    const watch = watchRouter();
    const found = await withService(context, "trpc", (ask) => trpcProcedures(ask, trpc, watch), watch);
    procedures.push(...found.procedures);
    notes.push(
      ...noteOf("these routes are called with {}, since their validators cannot be read", found.unread),
    );
  }
  const names = new Set([FINAL_CHECK]);
  const described = routesOf(document, names).map((route) => ({
    ...route,
    basePath: basePath ?? route.basePath,
  }));
  return {
    routes: [...described, ...routesOf(descriptionOf(table), names), ...procedureRoutes(procedures, names)],
    notes,
  };
}

async function servedAt(request: string, ask: Ask): Promise<Uint8Array> {
  const found = await findDescription(ask, request.slice("GET ".length));
  if ("description" in found) return Buffer.from(found.description);
  if (found.status === 200) return Buffer.from(found.text);
  const advice = [401, 403].includes(found.status)
    ? "give a login for it"
    : "name the path of its description";
  throw new WorkloadError(`${request} got HTTP ${found.status}: ${advice}`);
}

/**
 * Starts the service, logs in and runs `work`. A failed login is ignored here, because the baseline run
 * reports it later.
 */
function withService<T>(
  context: WorkloadContext,
  subject: string,
  work: (ask: Ask) => Promise<T>,
  watch?: Watch,
): Promise<T> {
  const url = `http://${context.machines[0]}:${context.port}`;
  async function asUser({ declared, fetch, timeout }: Client): Promise<T> {
    const { login } = (declared as { readonly $openapi: OpenapiSettings }).$openapi;
    const call = { url, fetch, signal: timeout(3 * TIMEOUT_MS_MIN) };
    const credentials = await credentialsOf(login, call).catch(() => ({}));
    return work((target, body) =>
      sendRequest({ ...call, signal: timeout(TIMEOUT_MS_MIN) }, jsonRequest(target, body), credentials),
    );
  }
  return onceWithoutFaults(context, context.variants[0], { key: [subject], watch }, asUser);
}
