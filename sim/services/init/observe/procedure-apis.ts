/**
 * Looks for a GraphQL endpoint or tRPC router in a running program. Both are middleware, so route lists omit
 * them.
 */
import { WorkloadError } from "../../workloads/generated-workload.ts";
import { type Procedure, procedureRoutes } from "../../workloads/openapi/procedures.ts";
import type { Route } from "../../workloads/openapi/routes.ts";
import type { Ask } from "../../workloads/openapi/served-description.ts";
import { sortedBy } from "../../workloads/ranking.ts";
import { isMountedAt, trpcProcedures } from "../../workloads/trpc/trpc-procedures.ts";
import { pathFrom } from "../draft.ts";
import { findNamed } from "../project/own-files.ts";
import type { Frameworks } from "./frameworks.ts";
import { dirname } from "../../nodejs/host/paths.ts";

export interface ProcedureApi {
  /** The function that the machine file calls for this API. */
  readonly maker: "graphql" | "trpc";
  readonly path: string;
  /** The GraphQL schema files, set if the service does not serve its schema. */
  readonly schema?: readonly string[];
  /** The API's operations. Empty if no schema was found. */
  readonly routes: readonly Route[];
}

export interface SourceLeads {
  /** The path of the machine file. */
  readonly file: string;
  /** The URL paths that appear in the program's source code. */
  readonly paths: readonly string[];
  readonly usesGraphql: boolean;
  readonly notes: Set<string>;
}

interface ProcedureLeads extends SourceLeads {
  readonly frameworks: Frameworks;
  /** The API path that the machine file already uses. */
  readonly chosen: string | undefined;
}

const GRAPHQL_PATHS = [
  "/graphql",
  "/api/graphql",
  "/v1/graphql",
  "/api",
  "/query",
  "/shop-api",
  "/admin-api",
  "/",
];
const TRPC_PATHS = ["/trpc", "/api/trpc", "/", "/api"];
const SCHEMA_FILE = /\.(?:graphqls?|gql)$/;

const routesOf = (procedures: readonly Procedure[]): Route[] => procedureRoutes(procedures, new Set());

/**
 * Finds the program's GraphQL or tRPC API. Of several, it prefers the machine file's, then the one with the
 * most operations.
 */
export async function findProcedureApi(ask: Ask, leads: ProcedureLeads): Promise<ProcedureApi | undefined> {
  const found = [
    ...(await trpcApis(ask, leads)),
    ...(leads.usesGraphql ? await graphqlApis(ask, leads) : []),
  ];
  const [largest, ...others] = sortedBy(found, ({ path, routes }) => [path !== leads.chosen, -routes.length]);
  const labelsOf = ({ routes }: ProcedureApi): string => routes.map(({ label }) => label).join();
  // A server may serve the same API at every path, so mention only APIs with different operations.
  for (const other of others.filter((each) => largest && labelsOf(each) !== labelsOf(largest)))
    leads.notes.add(
      `${other.path} is not called: give ${other.maker}("${other.path}") a machine file of its own`,
    );
  return largest;
}

async function trpcApis(
  ask: Ask,
  { frameworks, paths, notes, chosen }: ProcedureLeads,
): Promise<ProcedureApi[]> {
  if (frameworks.router.root() === undefined) return [];
  const candidates = [...frameworks.mounts(), ...paths].map((path) =>
    path.replace(/(?<=.)\/(?:[:*].*)?$/, ""),
  );
  const named = candidates.filter((path) => /trpc/i.test(path));
  for (const path of new Set([chosen ?? [], named, TRPC_PATHS, candidates].flat())) {
    if (!(await isMountedAt(ask, path))) continue;
    try {
      const { procedures } = await trpcProcedures(ask, path, frameworks.router);
      return [{ maker: "trpc", path, routes: routesOf(procedures) }];
    } catch (error) {
      if (!(error instanceof WorkloadError)) throw error;
      notes.add(`${path} is not called: ${error.message}`);
      return [];
    }
  }
  notes.add('the program has a tRPC router, but its path was not found: write trpc("/its/path")');
  return [];
}

async function graphqlApis(
  ask: Ask,
  { file, frameworks, paths, notes, chosen }: ProcedureLeads,
): Promise<ProcedureApi[]> {
  const posts = frameworks.routes().filter(({ method }) => method === "POST");
  const mounts = frameworks.mounts().filter((path) => !/[:*]/.test(path));
  const named = [...mounts, ...posts.map(({ path }) => path), ...paths].filter((path) =>
    /graphql|gql/i.test(path),
  );
  const found: ProcedureApi[] = [];
  for (const path of new Set([chosen ?? [], named, GRAPHQL_PATHS, mounts].flat())) {
    const { text } = await ask(path, { query: "{ __typename }" });
    const hasErrors = /^\{\s*"(?:errors|data)"/.test(text) && /graphql|gql/i.test(path);
    if (!hasErrors && !/^\{\s*"data"\s*:\s*\{\s*"__typename"/.test(text)) continue;
    const { askForSchema, readSchema } = await import("../../workloads/graphql/read-schema.ts");
    const { graphqlProcedures } = await import("../../workloads/graphql/graphql-procedures.ts");
    const schema = findNamed(dirname(file), SCHEMA_FILE).map((each) => pathFrom(dirname(file), each));
    const api = { maker: "graphql", path } as const;
    try {
      const served = await askForSchema(ask, path, frameworks.schema).catch((error: unknown) => {
        if (schema.length === 0) throw error;
      });
      const routes = routesOf(graphqlProcedures(served ?? readSchema(schema, file), path));
      found.push({ ...api, routes, ...(served === undefined && { schema }) });
    } catch (error) {
      if (!(error instanceof WorkloadError)) throw error;
      if (found.length > 0) continue;
      notes.add(`${path} is a GraphQL API without a known schema: ${error.message}`);
      found.push({ ...api, routes: [] });
    }
  }
  return found;
}
