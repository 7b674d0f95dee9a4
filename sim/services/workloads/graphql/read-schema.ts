/** Gets the schema of a GraphQL API: from files, by introspection, or from the program that serves it. */
import { decodeText } from "@phyxius/text";
import {
  buildASTSchema,
  buildClientSchema,
  concatAST,
  getIntrospectionQuery,
  GraphQLError,
  type GraphQLSchema,
  type IntrospectionQuery,
  isTypeDefinitionNode,
  isTypeExtensionNode,
  Kind,
  parse,
  Source,
} from "graphql";
import { shortened } from "../../../engine/text/shortened.ts";
import { WorkloadError } from "../generated-workload.ts";
import { fieldsOf, jsonOf } from "../openapi/json.ts";
import type { Ask } from "../openapi/served-description.ts";
import type { SchemaWatch } from "./watch-schema.ts";
import { readInput } from "../../nodejs/files/inputs.ts";
import { dirname, resolve } from "../../nodejs/host/paths.ts";

const RESPONSE_LENGTH_MAX = 150;

export const schemaOf = (data: IntrospectionQuery): GraphQLSchema => buildClientSchema(data);

function introspected(result: unknown): IntrospectionQuery | undefined {
  const data = fieldsOf(fieldsOf(result)["data"] ?? result);
  return data["__schema"] ? (data as unknown as IntrospectionQuery) : undefined;
}

/**
 * @param files SDL files, or an introspection result as JSON
 * @throws WorkloadError
 */
export function readSchema(files: readonly string[], machineFile: string): GraphQLSchema {
  try {
    const sources = files.map(
      (file) => new Source(decodeText(readInput(resolve(dirname(machineFile), file))), file),
    );
    const saved = introspected(jsonOf(sources[0]?.body ?? ""));
    if (saved !== undefined) return schemaOf(saved);
    const { definitions } = concatAST(sources.map((source) => parse(source)));
    // Like GraphQL servers, merge the `type Query` of every file, and accept an extension without a
    // definition.
    const defined = new Set<string>();
    const merged = definitions
      .toSorted((a, b) => Number(isTypeExtensionNode(a)) - Number(isTypeExtensionNode(b)))
      .map((node) => {
        if (!isTypeDefinitionNode(node) && !isTypeExtensionNode(node)) return node;
        const isFirst = !defined.has(node.name.value);
        defined.add(node.name.value);
        const kind = node.kind.replace(/Definition|Extension/, isFirst ? "Definition" : "Extension");
        return { ...node, kind } as typeof node;
      });
    // Skip validation, because directives are often defined in code and missing from the SDL.
    const schema = buildASTSchema({ kind: Kind.DOCUMENT, definitions: merged }, { assumeValid: true });
    if (!schema.getQueryType() && !schema.getMutationType()) throw new Error("it has no Query or Mutation");
    return schema;
  } catch (error) {
    const { line, column } = (error instanceof GraphQLError && error.locations?.[0]) || {};
    const place =
      line === undefined ? files.join(", ") : `${(error as GraphQLError).source?.name}:${line}:${column}`;
    throw new WorkloadError(`schema: cannot read ${place}: ${(error as Error).message}`);
  }
}

export const askForSchema = (ask: Ask, path: string, watch: SchemaWatch): Promise<GraphQLSchema> =>
  introspect(ask, path, watch).then(schemaOf);

/** Gets the schema by introspection, or else from inside the running program. @throws WorkloadError */
export async function introspect(ask: Ask, path: string, watch: SchemaWatch): Promise<IntrospectionQuery> {
  const sendQuery = (oneOf: boolean): ReturnType<Ask> =>
    ask(path, { query: getIntrospectionQuery({ descriptions: false, oneOf }) });
  const served = introspected(jsonOf((await sendQuery(true)).text));
  if (served !== undefined) return served;
  // Retry without `isOneOf`, which servers before graphql 16.9 reject.
  const { status, text } = await sendQuery(false);
  const older = introspected(jsonOf(text));
  // Also read the schema from inside the program, because most servers disable introspection in production.
  const own = introspected(await watch.introspect((document) => ask(path, { query: document })));
  if (older !== undefined) {
    const marked = new Set(
      own?.__schema.types.flatMap((type) => ("isOneOf" in type && type.isOneOf ? type.name : [])),
    );
    const types = older.__schema.types.map((type) =>
      marked.has(type.name) ? { ...type, isOneOf: true } : type,
    );
    return { __schema: { ...older.__schema, types } };
  }
  if (own !== undefined) return own;
  throw new WorkloadError(
    `the introspection of ${path} got HTTP ${status} ${shortened(text, RESPONSE_LENGTH_MAX)}: check the path, or name a file with the option schema`,
  );
}
