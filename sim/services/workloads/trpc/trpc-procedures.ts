/**
 * Converts each query and mutation of a tRPC router to a `Procedure`. Only systems that use `trpc()` load
 * this module.
 */
import { isDeepStrictEqual } from "node:util";
import { trpcStatus } from "../../calls/procedure-calls.ts";
import { WorkloadError } from "../generated-workload.ts";
import { type Fields, fieldsOf, listOf } from "../openapi/json.ts";
import type { Procedure } from "../openapi/procedures.ts";
import { mapLeaves } from "../openapi/schema-keywords.ts";
import type { Ask } from "../openapi/served-description.ts";
import { inputSchema, NATIVE_TYPE } from "./input-schema.ts";
import type { Router, RouterWatch } from "./watch-router.ts";

const UNKNOWN = "noSuchProcedure";

/**
 * Whether a tRPC router is mounted at this path. Detects it by its "not found" error, which quotes the
 * requested procedure.
 */
export async function isMountedAt(ask: Ask, path: string): Promise<boolean> {
  const { text } = await ask(`${path.replace(/\/$/, "")}/${UNKNOWN}`);
  return text.includes("-32004") && text.includes(`"${UNKNOWN}`);
}

/**
 * @param path where the router is mounted
 * @returns the procedures, and the names of those whose validators cannot be read
 * @throws WorkloadError
 */
export async function trpcProcedures(
  ask: Ask,
  path: string,
  watch: RouterWatch,
): Promise<{ procedures: Procedure[]; unread: string[] }> {
  const prefix = path.replace(/\/$/, "");
  // Send a request first, because the service may create its router lazily.
  await ask(`${prefix}/${UNKNOWN}`);
  const router = watch.root();
  if (router === undefined)
    throw new WorkloadError(
      "the service has made no router with the @trpc/server that its entry file can import: run it unbundled, or list its procedures in routes()",
    );
  const asked = new Set<string>();
  const nextLazy = (): string | undefined =>
    Object.keys(router._def.lazy ?? {}).find((name) => !asked.has(name));
  for (let name = nextLazy(); name !== undefined; name = nextLazy()) {
    asked.add(name);
    await ask(`${prefix}/${name}.${UNKNOWN}`);
  }

  const hasSuperjson = usesSuperjson(router);
  const unread: string[] = [];
  const procedures = Object.entries(router._def.procedures).flatMap(([name, { _def }]): Procedure[] => {
    const isWrite = _def.type === "mutation" || _def.mutation === true;
    if (!isWrite && _def.type !== "query" && _def.query !== true) return [];
    const schemas = (_def.inputs ?? []).map(inputSchema);
    if (schemas.includes(undefined)) unread.push(name);
    const input = joined(schemas.map((each) => each ?? { type: "object" }));
    return [
      {
        name,
        isWrite,
        input,
        encode(value) {
          const sent = hasSuperjson ? superjsonOf(value, input) : value;
          const target = `${prefix}/${name}`;
          // tRPC 11 rejects a POST without a JSON body.
          if (isWrite) return { target, body: sent ?? {} };
          return {
            target:
              value === undefined ? target : `${target}?input=${encodeURIComponent(JSON.stringify(sent))}`,
          };
        },
        decode(status, body) {
          const { result, error } = fieldsOf(body);
          const plain = (value: unknown): unknown => (hasSuperjson ? fieldsOf(value)["json"] : value) ?? null;
          if (result !== undefined) return { status, body: plain(fieldsOf(result)["data"]) };
          if (error === undefined) return { status: status < 400 ? 502 : status, body };
          // Keep only the error's code and message, and drop the stack trace.
          const { message, data } = fieldsOf(plain(error) ?? error);
          return { status: trpcStatus(status, body), body: { error: fieldsOf(data)["code"], message } };
        },
      },
    ];
  });
  return { procedures, unread };
}

function usesSuperjson({ _def }: Router): boolean {
  const sample = { a: 1 };
  const written: unknown = JSON.parse(JSON.stringify(_def._config.transformer.input.serialize(sample)));
  if (isDeepStrictEqual(written, sample)) return false;
  if (isDeepStrictEqual(fieldsOf(written)["json"], sample)) return true;
  throw new WorkloadError(
    "the router has a transformer other than superjson: list its procedures in routes()",
  );
}

/**
 * Merges the schemas of a procedure's chained `input()` calls. Optional and nullable inputs are always sent.
 */
function joined(schemas: readonly Fields[]): Fields | undefined {
  const parts = schemas.map(withoutNull).filter(({ type }) => type !== "null");
  const [first] = parts;
  if (first === undefined || (parts.length === 1 && first["properties"] === undefined)) return first;
  if (parts.some(({ properties }) => properties === undefined)) return { allOf: parts };
  const fields = parts.flatMap(({ properties }) => Object.entries(fieldsOf(properties)));
  return {
    type: "object",
    properties: Object.fromEntries(fields.map(([name, field]) => [name, withoutNull(fieldsOf(field))])),
    required: parts.flatMap(({ required }) => listOf(required)),
  };
}

function withoutNull(schema: Fields): Fields {
  const [only, ...others] = listOf(schema["anyOf"]).filter((each) => fieldsOf(each)["type"] !== "null");
  return only === undefined || others.length > 0 ? schema : fieldsOf(only);
}

/**
 * Encodes a value in superjson's format: plain JSON, plus a table of the values that represent other types.
 */
function superjsonOf(value: unknown, schema: unknown): object {
  if (value === undefined) return { json: null, meta: { values: ["undefined"] } };
  const types = new Map<string, unknown[]>();
  const json = mapLeaves(value, schema, (leaf, schemas, names) => {
    const type = schemas.map((each) => each[NATIVE_TYPE]).find(Boolean);
    if (type === undefined || leaf === null) return leaf;
    types.set(names.map((name) => name.replaceAll(".", "\\.")).join("."), [type]);
    return typeof leaf === "number" ? String(leaf) : leaf;
  });
  return types.size === 0 ? { json } : { json, meta: { values: types.get("") ?? Object.fromEntries(types) } };
}
