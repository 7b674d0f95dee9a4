/** Reads the schema from a running program that refuses introspection. */
import type { Modules } from "../../nodejs/program/modules.ts";
import { onCall, type Watch, watchPackage } from "../watch-package.ts";

export interface SchemaWatch extends Watch {
  /** The introspection of the schema that the program uses during a request. Undefined if it uses none. */
  introspect(send: (query: string) => Promise<unknown>): Promise<unknown>;
}

interface Graphql {
  readonly GraphQLSchema: { readonly prototype: object };
  introspectionFromSchema(schema: object): unknown;
}

export function watchSchema(): SchemaWatch {
  let last: (() => unknown) | undefined;
  let count = 0;
  return {
    start: (modules: Modules, file: string) =>
      watchPackage(modules, file, "graphql", (exports) => {
        const graphql = exports as Graphql;
        onCall(graphql.GraphQLSchema.prototype, "getQueryType", (schema: object) => {
          last = () => graphql.introspectionFromSchema(schema);
        });
      }),
    async introspect(send) {
      last = undefined;
      // A server validates each document only once.
      await send(`query Schema${++count} { __typename }`);
      const read = last as (() => unknown) | undefined;
      return read && (JSON.parse(JSON.stringify(read())) as unknown);
    },
  };
}
