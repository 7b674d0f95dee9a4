/**
 * Converts each query and mutation of a GraphQL schema to a `Procedure`. Only systems that use `graphql()`
 * load this module.
 */
import {
  getNamedType,
  getNullableType,
  type GraphQLArgument,
  type GraphQLField,
  type GraphQLInputField,
  type GraphQLInputType,
  type GraphQLNamedType,
  type GraphQLOutputType,
  type GraphQLSchema,
  isAbstractType,
  isEnumType,
  isInputObjectType,
  isInterfaceType,
  isLeafType,
  isListType,
  isNonNullType,
  isObjectType,
} from "graphql";
import { failedFieldsIn, graphqlStatus } from "../../calls/procedure-calls.ts";
import { type Fields, fieldsOf } from "../openapi/json.ts";
import type { Procedure } from "../openapi/procedures.ts";
import { FREQUENCY } from "../openapi/schema-keywords.ts";

type Field = GraphQLField<unknown, unknown>;
type Argument = GraphQLArgument | GraphQLInputField;

/**
 * Guesses a JSON schema from a scalar's name, because a GraphQL schema does not say what a custom scalar
 * accepts.
 */
const SCALARS: readonly (readonly [RegExp, Fields])[] = [
  [/^ID$/, { type: "string", format: "int64" }],
  // Send optional strings most of the time: creations and updates often share an input type, in which even a
  // name is optional.
  [/^String$/, { type: "string", [FREQUENCY]: 9 }],
  [/^Boolean$/, { type: "boolean" }],
  [/^Float$|Int$|^(?:long|money|decimal|numeric|float\d?|(?:big|small)int)$|Float$/i, { type: "integer" }],
  [/date.?time|timestamp/i, { type: "string", format: "date-time" }],
  [/date$/i, { type: "string", format: "date" }],
  [/[ug]uid/i, { type: "string", format: "uuid" }],
  [/email/i, { type: "string", format: "email" }],
  [/ur[il]$/i, { type: "string", format: "uri" }],
  [/^(?:mongo|object)id$/i, { type: "string", pattern: "^[0-9a-f]{24}$" }],
  [/json|^(?:object|any)$/i, { type: "object" }],
  [/string$/i, { type: "string" }],
];
const ID_FIELD = /^(?:_?id|uuid)$/;
/** Matches the names of types that only group fields, as in `mutation { notes { add } }`. */
const NAMESPACE = /.(?:Mutations?|Query|Queries|Operations|Ops)$/;
/** How deep a selection set descends into objects without an id, such as payloads, connections and edges. */
const DEPTH_MAX = 3;
/**
 * Limits the member types selected from a union or interface. Servers limit query cost, and interfaces such
 * as `Node` have many.
 */
const MEMBERS_MAX = 12;

const isNeeded = ({ type, defaultValue }: Argument): boolean =>
  isNonNullType(type) && defaultValue === undefined;
const scalarSchema = ({ name }: GraphQLNamedType): Fields | undefined =>
  SCALARS.find(([test]) => test.test(name))?.[1];
const fieldsIn = (type: GraphQLNamedType): Field[] =>
  isObjectType(type) || isInterfaceType(type) ? Object.values(type.getFields()) : [];
const hasId = (type: GraphQLNamedType): boolean => fieldsIn(type).some(({ name }) => ID_FIELD.test(name));

/** @param path the URL path of the GraphQL endpoint */
export function graphqlProcedures(schema: GraphQLSchema, path: string): Procedure[] {
  const inputs = new Map<GraphQLNamedType, Fields>();

  function objectSchema(all: readonly Argument[]): Fields {
    // Skip optional arguments of unknown custom scalar types, because the server would reject a made-up
    // value.
    const sent = all.filter((each) => {
      const type = getNamedType(each.type);
      return isNeeded(each) || isInputObjectType(type) || isEnumType(type) || scalarSchema(type);
    });
    // Never send an optional `id`, because it would select an existing row to overwrite.
    return {
      type: "object",
      properties: Object.fromEntries(
        sent.map(({ name, type }) => [
          name,
          ID_FIELD.test(name) && isLeafType(type)
            ? { ...inputSchema(type), [FREQUENCY]: 0 }
            : inputSchema(type),
        ]),
      ),
      required: sent.filter(isNeeded).map(({ name }) => name),
    };
  }

  function inputSchema(given: GraphQLInputType): Fields {
    const type = getNullableType(given);
    if (isListType(type)) return { type: "array", items: inputSchema(type.ofType) };
    if (isEnumType(type)) return { enum: type.getValues().map(({ name }) => name) };
    if (!isInputObjectType(type)) return scalarSchema(type) ?? { type: "string" };
    if (!inputs.has(type)) {
      // Register the schema before filling it in, because input types may be recursive.
      const result = {};
      inputs.set(type, result);
      const fields = Object.values(type.getFields());
      const alone = (field: Argument): Fields => ({ ...objectSchema([field]), required: [field.name] });
      Object.assign(result, type.isOneOf ? { oneOf: fields.map(alone) } : objectSchema(fields));
    }
    return inputs.get(type) as Fields;
  }

  /** The type's fields, except those that require arguments or lead back to the query root. */
  const selectable = (type: GraphQLNamedType): Field[] =>
    fieldsIn(type).filter(
      (field) => !field.args.some(isNeeded) && getNamedType(field.type) !== schema.getQueryType(),
    );

  /**
   * Builds a selection set with all scalar fields of the returned resources, and only the ids of the
   * resources that they refer to.
   */
  function selectionOf(type: GraphQLNamedType, depth: number, isInResource: boolean): string[] {
    if (isAbstractType(type) && !hasId(type)) {
      const seen = new Map<string, string>();
      const members = schema.getPossibleTypes(type).slice(0, MEMBERS_MAX);
      const fragments = members.flatMap((member) => {
        // Skip a field whose name has another type in an earlier fragment, because GraphQL rejects such a
        // query.
        const agrees = ({ name, type: own }: Field): boolean =>
          seen.set(name, seen.get(name) ?? String(own)).get(name) === String(own) &&
          (isLeafType(getNamedType(own)) || !isInResource);
        const inner = fieldSelection(member, selectable(member).filter(agrees), depth, isInResource);
        return inner.length === 0 ? [] : `... on ${member.name} { ${inner.join(" ")} }`;
      });
      return ["__typename", ...fragments];
    }
    return fieldSelection(type, selectable(type), depth, isInResource);
  }

  function fieldSelection(
    owner: GraphQLNamedType,
    fields: readonly Field[],
    depth: number,
    isInResource: boolean,
  ): string[] {
    if (isInResource && hasId(owner)) return fields.map(({ name }) => name).filter((it) => ID_FIELD.test(it));
    return fields.flatMap(({ name, type }) => {
      const named = getNamedType(type);
      if (isLeafType(named)) return name;
      const inner = depth < DEPTH_MAX ? selectionOf(named, depth + 1, isInResource || hasId(owner)) : [];
      return inner.length === 0 ? [] : `${name} { ${inner.join(" ")} }`;
    });
  }

  /** Finds the nearest type with an id in a result type, by breadth-first search. */
  function resourceIn(result: GraphQLOutputType): Procedure["returns"] {
    const queue = [{ type: result, isList: false, depth: 0 }];
    for (const { type, depth, isList: isInList } of queue) {
      const named = getNamedType(type);
      const isList = isInList || isListType(getNullableType(type));
      if (hasId(named)) return { type: named.name, isList };
      const inner = isAbstractType(named)
        ? schema.getPossibleTypes(named)
        : selectable(named).map((field) => field.type);
      if (depth < DEPTH_MAX) queue.push(...inner.map((each) => ({ type: each, isList, depth: depth + 1 })));
    }
    return undefined;
  }

  function procedureOf(operation: "query" | "mutation", outer: readonly string[], field: Field): Procedure {
    const names = [...outer, field.name];
    const type = getNamedType(field.type);
    const selected = isLeafType(type) ? [] : selectionOf(type, 0, false);
    const selection = isLeafType(type) ? "" : ` { ${selected.join(" ") || "__typename"} }`;
    return {
      name: names.join("."),
      isWrite: operation === "mutation",
      input: field.args.length === 0 ? undefined : objectSchema(field.args),
      returns: resourceIn(field.type),
      encode(input) {
        const sent = field.args.filter(({ name }) => fieldsOf(input)[name] !== undefined);
        const list = (text: (argument: Argument) => string): string =>
          sent.length === 0 ? "" : `(${sent.map(text).join(", ")})`;
        const call = `${field.name}${list(({ name }) => `${name}: $${name}`)}${selection}`;
        const nested = outer.reduceRight((inner, name) => `${name} { ${inner} }`, call);
        return {
          target: path,
          body: {
            query: `${operation}${list((each) => `$${each.name}: ${String(each.type)}`)} { ${nested} }`,
            variables: Object.fromEntries(sent.map(({ name }) => [name, fieldsOf(input)[name]])),
          },
        };
      },
      decode: decoderOf(names),
    };
  }

  return (["query", "mutation"] as const).flatMap((operation) => {
    const root = operation === "query" ? schema.getQueryType() : schema.getMutationType();
    // Skip Apollo Federation's `_service` and `_entities`, and placeholder fields such as `_empty`.
    const fields = (root ? fieldsIn(root) : []).filter(({ name }) => !name.startsWith("_"));
    return fields.flatMap((field) => {
      const type = getNamedType(field.type);
      if (type === root) return [];
      return field.args.length === 0 && NAMESPACE.test(type.name) && !hasId(type)
        ? fieldsIn(type).map((inner) => procedureOf(operation, [field.name], inner))
        : procedureOf(operation, [], field);
    });
  });
}

/** @param names the path of the field that does the work, such as `["notes", "add"]` */
function decoderOf(names: readonly string[]): Procedure["decode"] {
  return (status, body) => {
    const { data, errors } = fieldsOf(body);
    const result = names.reduce((parent, name) => fieldsOf(parent)[name], data) ?? null;
    if (data === undefined && errors === undefined) return { status: status < 400 ? 502 : status, body };
    const judged = graphqlStatus(status, { data: { result }, errors }, names.length);
    if (errors === undefined) return { status: judged, body: result };
    return { status: judged, body: judged >= 400 ? { errors } : result, failedFields: failedFieldsIn(body) };
  };
}
