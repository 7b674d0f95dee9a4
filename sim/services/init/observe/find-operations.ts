/**
 * Finds a running program's operations in an OpenAPI description, a GraphQL schema, a tRPC router or its web
 * framework.
 */
import type { Ask } from "../../workloads/openapi/served-description.ts";
import type { Caller } from "./caller.ts";
import { ABOUT_DOCS, chooseDescription, type Description, servedDescription } from "./descriptions.ts";
import type { Frameworks } from "./frameworks.ts";
import { findProcedureApi, type ProcedureApi, type SourceLeads } from "./procedure-apis.ts";
import type { Registered } from "./registered.ts";

export interface Operations {
  /** At most one of `description` and `procedures` is set. */
  readonly description: Description | undefined;
  readonly procedures: ProcedureApi | undefined;
  /** The web framework's routes, except those that serve the API documentation, GraphQL or tRPC. */
  readonly registered: readonly Registered[];
  /** Whether signing in might reveal more operations. */
  readonly wasRefused: boolean;
}

export interface OperationLeads extends SourceLeads {
  readonly descriptions: readonly Description[];
  readonly login: { readonly texts: readonly string[] };
  readonly frameworks: () => Frameworks;
}

/**
 * Lists the program's operations. `chosen` is the path of the GraphQL or tRPC API that the machine file
 * already uses.
 */
export async function findOperations(
  caller: Caller,
  leads: OperationLeads,
  chosen?: string,
): Promise<Operations> {
  const { file, descriptions, notes } = leads;
  let wasRefused = false;
  const ask: Ask = async (target, body) => {
    const response = await caller.ask(target, body);
    wasRefused ||= [302, 401, 403].includes(response.status);
    return response;
  };
  const frameworks = leads.frameworks();
  const api = await findProcedureApi(ask, { ...leads, frameworks, chosen });
  const all = frameworks.routes().filter(({ path }) => !isServing(api, path));
  const hasOthers =
    api === undefined || all.filter(({ method }) => method !== "GET").length > api.routes.length;
  const served = hasOthers ? await servedDescription(ask, frameworks, leads.login.texts, file, notes) : [];
  // Treat a served API description like a refused request, since it may list only the operations that this
  // user may call.
  wasRefused ||= served.length > 0;
  // Drop documentation routes, but keep a path like `/docs` if it has writing routes, since it is then a real
  // resource.
  const registered = all.filter(
    ({ path }) =>
      !served.some(({ source }) => source === `GET ${path}`) &&
      (!ABOUT_DOCS.test(path) ||
        all.some(
          (each) => each.method !== "GET" && ABOUT_DOCS.test(each.path) && path.startsWith(each.path),
        )),
  );
  const description = chooseDescription(
    [...served, ...descriptions],
    registered.filter(({ library }) => library === undefined),
    notes,
  );
  if (api === undefined || chosen !== undefined || (description?.routes.length ?? 0) <= api.routes.length)
    return { description: api ? undefined : description, procedures: api, registered, wasRefused };
  notes.add(`${api.path} is not called: give ${api.maker}("${api.path}") a machine file of its own`);
  return { description, procedures: undefined, registered, wasRefused };
}

const isServing = (api: ProcedureApi | undefined, path: string): boolean =>
  api !== undefined && path.replace(/(?<=.)\/(?::\w+)?$/, "") === api.path;
