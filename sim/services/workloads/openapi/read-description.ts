/** Reads a description and resolves its references. Only files are read: a reference to a URL stands for any value. */
import { readFileSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { $RefParser } from "@apidevtools/json-schema-ref-parser";
import { decodeText, TextError } from "@phyxius/text";
import { parse } from "yaml";
import { WorkloadError } from "../generated-workload.ts";
import { type Fields, fieldsOf, isObject, mapFields } from "./json.ts";

export interface Description {
  /** Recursive schemas are cycles in it. */
  readonly document: Fields;
  readonly unfollowed: readonly string[];
}

/** With a scheme or a host. One letter is a drive. */
const REMOTE = /^\s*(?:[a-z][a-z\d+.-]+:|[/\\]{2})/i;

/**
 * @param source a path, the description itself, or the bytes that a service has sent
 * @throws WorkloadError
 */
export async function readDescription(source: string | object, machineFile: string): Promise<Description> {
  const folder = dirname(machineFile);
  const isFile = typeof source === "string";
  const isServed = source instanceof Uint8Array;
  const name = isFile ? source : "the description";
  if (isFile && REMOTE.test(source))
    throw new WorkloadError(
      'a description is never downloaded: save it as a file, or write "GET /its/path" to ask the simulated service',
    );
  const unfollowed = new Set<string>();

  function localized(value: unknown, field = ""): unknown {
    if (Array.isArray(value)) return value.map((each) => localized(each));
    if (!isObject(value)) return value;
    const { $ref } = value;
    // In an example, `$ref` is data.
    if (field === "example" && JSON.stringify(value).includes('"$ref"')) return {};
    if (typeof $ref !== "string" || !(isServed ? !$ref.startsWith("#") : REMOTE.test($ref)))
      return mapFields(value, localized);
    unfollowed.add($ref);
    return {};
  }

  const path = isFile ? resolve(folder, source) : machineFile;
  const root = isFile ? readFile(path, name) : isServed ? parseBytes(source, name) : source;
  requireVersion(fieldsOf(root), name);
  let unread: unknown;
  function read({ url }: { readonly url: string }): string {
    const file = decodeURIComponent(url);
    try {
      return JSON.stringify(localized(readFile(file, relative(folder, file))));
    } catch (error) {
      unread ??= error;
      throw error;
    }
  }
  try {
    const document = await new $RefParser().dereference(
      path,
      localized(JSON.parse(JSON.stringify(root))) as object,
      {
        resolve: { http: false, file: { canRead: ({ url }: { url: string }) => !REMOTE.test(url), read } },
        parse: { json: { canParse: true } },
      },
    );
    return { document: fieldsOf(document), unfollowed: [...unfollowed].sort() };
  } catch (error) {
    throw unread ?? new WorkloadError(`${name}: ${firstLine(error)}`);
  }
}

function requireVersion({ openapi, swagger }: Fields, name: string): void {
  if (/^3(?:\.|$)/.test(String(openapi))) return;
  throw new WorkloadError(
    swagger === undefined
      ? `${name} is not OpenAPI 3: expected a field such as "openapi: 3.1.0"`
      : `${name} is Swagger 2: convert it to OpenAPI 3, for example with swagger2openapi`,
  );
}

function readFile(path: string, name: string): unknown {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    const advice = name.startsWith("/")
      ? `to ask the service, write "GET ${name}"`
      : "paths start at the file that names them";
    throw new WorkloadError(`cannot read ${name} (${(error as NodeJS.ErrnoException).code}): ${advice}`);
  }
  return parseBytes(bytes, name);
}

function parseBytes(bytes: Uint8Array, name: string): unknown {
  try {
    const text = decodeText(bytes);
    if (/^\s*</.test(text))
      throw new Error("expected YAML or JSON, got HTML: name the description that this page shows");
    try {
      return JSON.parse(text);
    } catch {
      return parse(text, { merge: true, logLevel: "error", maxAliasCount: 10_000 });
    }
  } catch (error) {
    throw new WorkloadError(
      error instanceof TextError ? error.describe(name) : `${name}: ${firstLine(error)}`,
    );
  }
}

const firstLine = (error: unknown): string => (error as Error).message.replace(/:?\n.*/s, "");
