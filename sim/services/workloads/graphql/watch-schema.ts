/**
 * Reads the GraphQL schema from inside a running program that disables introspection, or whose introspection
 * lacks `isOneOf`.
 */
import { tryOr } from "../../../engine/kernel/try-or.ts";
import type { Modules } from "../../nodejs/program/module-access.ts";
import { onCall, type Watch, watchPackage } from "../watch-package.ts";

export interface SchemaWatch extends Watch {
  /**
   * Sends a query and introspects the schema that the program uses to serve it. Resolves to undefined if no
   * schema was used.
   */
  introspect(send: (query: string) => Promise<unknown>): Promise<unknown>;
}

interface Graphql {
  readonly GraphQLSchema: { readonly prototype: object };
  introspectionFromSchema(schema: Schema): {
    readonly __schema: { readonly types: { readonly name: string }[] };
  };
}

interface Definition {
  readonly directives?: readonly { readonly name: { readonly value: string } }[];
}

interface Schema {
  getType(name: string):
    | {
        readonly astNode?: Definition | null;
        readonly extensionASTNodes?: readonly Definition[] | null;
        readonly extensions?: { readonly oneOf?: unknown } | null;
      }
    | undefined;
}

/**
 * Introspects the schema and adds `isOneOf` from the SDL or type extensions, as plugins did before graphql
 * 16.9.
 */
function introspectionOf(graphql: Graphql, schema: Schema): unknown {
  const { __schema } = graphql.introspectionFromSchema(schema);
  const types = __schema.types.map((type) => {
    const { astNode, extensionASTNodes, extensions } = schema.getType(type.name) ?? {};
    const directives = [astNode, ...(extensionASTNodes ?? [])].flatMap((node) => node?.directives ?? []);
    const isOneOf = Boolean(extensions?.oneOf) || directives.some(({ name }) => name.value === "oneOf");
    return isOneOf ? { ...type, isOneOf } : type;
  });
  return { __schema: { ...__schema, types } };
}

export function watchSchema(): SchemaWatch {
  let last: (() => unknown) | undefined;
  let count = 0;
  return {
    start: (modules: Modules, file: string) =>
      watchPackage(modules, file, "graphql", (exports) => {
        const graphql = exports as Graphql;
        onCall(graphql.GraphQLSchema.prototype, "getQueryType", (schema: object) => {
          last = () => introspectionOf(graphql, schema as Schema);
        });
      }),
    async introspect(send) {
      last = undefined;
      // Use a new query name each time, because servers validate each document only once.
      await send(`query Schema${++count} { __typename }`);
      const read = last as (() => unknown) | undefined;
      // graphql-js throws for a schema that it considers invalid, even though the server may serve it.
      return tryOr(() => read && (JSON.parse(JSON.stringify(read())) as unknown), undefined);
    },
  };
}
