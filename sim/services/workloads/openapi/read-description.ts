/**
 * Reads an OpenAPI description and resolves its references. Only files are read; a reference to a URL accepts
 * any value.
 */
import { unescape } from "node:querystring";
import { pathToFileURL } from "node:url";
import { decodeText, TextError } from "@phyxius/text";
import { parse } from "yaml";
import { tryJson } from "../../../engine/text/try-json.ts";
import { WorkloadError } from "../generated-workload.ts";
import { type Fields, fieldsOf } from "./json.ts";
import { type Description, REMOTE, resolveReferences } from "./references.ts";
import { fromSwagger, withKeywordsOf3 } from "./swagger.ts";
import { inputExists, readInput } from "../../nodejs/files/inputs.ts";
import { dirname, relative, resolve } from "../../nodejs/host/paths.ts";

/**
 * @param source a file path, the description itself, or the bytes that a service returned
 * @throws WorkloadError
 */
export function readDescription(source: string | object, machineFile: string): Description {
  const folder = dirname(machineFile);
  const isFile = typeof source === "string";
  const isServed = source instanceof Uint8Array;
  const name = isFile ? source : "the description";
  if (isFile && REMOTE.test(source))
    throw new WorkloadError(
      'a description is never downloaded: save it as a file, or write "GET /its/path" to ask the simulated service',
    );
  const path = isFile ? resolve(folder, source) : machineFile;
  const root = fieldsOf(
    isFile ? readFile(path, name) : isServed ? parseBytes(source, name) : JSON.parse(JSON.stringify(source)),
  );
  requireVersion(root, name);
  function read(url: string, isOptional: boolean): unknown {
    const file = unescape(new URL(url).pathname);
    return isServed || (isOptional && !inputExists(file))
      ? undefined
      : readFile(file, relative(folder, file));
  }
  const files = { root: pathToFileURL(path).href, read };
  if (root["openapi"] !== undefined) return resolveReferences(root, files, name);
  const resolved = resolveReferences(withKeywordsOf3(root), files, name);
  return { ...resolved, document: fromSwagger(resolved.document) };
}

function requireVersion({ openapi, swagger }: Fields, name: string): void {
  if (!/^3(?:\.|$)/.test(String(openapi)) && (openapi !== undefined || !/^2(?:\.|$)/.test(String(swagger))))
    throw new WorkloadError(
      `${name} is not OpenAPI 3 or Swagger 2: expected a field such as "openapi: 3.1.0"`,
    );
}

function readFile(path: string, name: string): unknown {
  let bytes: Uint8Array;
  try {
    bytes = readInput(path);
  } catch (error) {
    const advice = name.startsWith("/")
      ? `to ask the service, write "GET ${name}"`
      : "paths are relative to the file that names them";
    throw new WorkloadError(`cannot read ${name} (${(error as NodeJS.ErrnoException).code}): ${advice}`);
  }
  return parseBytes(bytes, name);
}

function parseBytes(bytes: Uint8Array, name: string): unknown {
  try {
    const text = decodeText(bytes);
    if (/^\s*</.test(text))
      throw new Error("expected YAML or JSON, got HTML: name the description that this page shows");
    const json = tryJson(text);
    return json === undefined ? parse(text, { merge: true, logLevel: "error", maxAliasCount: 10_000 }) : json;
  } catch (error) {
    throw new WorkloadError(
      error instanceof TextError ? error.describe(name) : `${name}: ${firstLine(error)}`,
    );
  }
}

const firstLine = (error: unknown): string => (error as Error).message.replace(/:?\n.*/s, "");
