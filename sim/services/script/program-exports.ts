/**
 * Finds and calls a program's exports. Values are serialized between the script and the program, so they
 * share no objects.
 */
import { deserialize, serialize } from "node:v8";
import { tryOr } from "../../engine/kernel/try-or.ts";
import { didYouMean } from "../../engine/text/suggest.ts";
import { exportNames, holdersOf, memberNames, type Members } from "../nodejs/program/exports.ts";

/**
 * The outcome of using an export. A `mistake` is an error in the script itself, which would fail in every
 * run.
 */
export type ExportResult =
  { readonly value: Buffer } | { readonly thrown: Buffer } | { readonly mistake: string };

function missing(problem: string, name: string, names: readonly string[]): string {
  return `${problem} "${name}". It has ${names.join(", ") || "none"}${didYouMean(name, names)}`;
}

export function whyNotExported(exports: object, name: string): string | undefined {
  const isFound = holdersOf(exports).some((holder) => name in holder);
  return isFound ? undefined : missing("the program has no export", name, exportNames(exports));
}

/**
 * Calls or reads an export. Must run in the program's context.
 * @param path an export's name, followed by the names of nested properties
 * @param args the serialized arguments. Without them, the value at `path` is read instead of called.
 */
export async function useExport(
  exports: object,
  path: readonly string[],
  args?: Buffer,
): Promise<ExportResult> {
  const [first = "", last = ""] = [path[0], path.at(-1)];
  const mistake = whyNotExported(exports, first);
  if (mistake !== undefined) return { mistake };
  let value: unknown = holdersOf(exports).find((holder) => first in holder);
  try {
    let owner: unknown;
    for (const name of path) [owner, value] = [value, (value as Members)[name]];
    if (args !== undefined && typeof value !== "function")
      return { mistake: missing("its owner has no method", last, memberNames(Object(owner) as object)) };
    value = await (args === undefined
      ? value
      : Reflect.apply(value as () => unknown, owner, deserialize(args)));
  } catch (error) {
    return { thrown: serializeThrown(error) };
  }
  try {
    return { value: serialize(value) };
  } catch (error) {
    return { mistake: `its result cannot be cloned, so return plain data: ${firstLineOf(error)}` };
  }
}

export const firstLineOf = (error: unknown): string => (error as Error).message.replace(/\n.*/s, " ...");

function canBeCloned(value: unknown): boolean {
  return tryOr(() => serialize(value).length > 0, false);
}

/**
 * Serializes an error's name and properties, such as `code`, separately, since cloning keeps only its
 * message, stack and cause.
 */
function serializeThrown(thrown: unknown): Buffer {
  if (!(thrown instanceof Error)) return serialize([canBeCloned(thrown) ? thrown : String(thrown)]);
  const { name, message, stack } = thrown;
  const fields = Object.entries(thrown).filter(([, value]) => canBeCloned(value));
  const isPlain = Object.prototype.toString.call(thrown) === "[object Error]" && canBeCloned(thrown);
  return serialize([
    isPlain ? thrown : new Error(message),
    Object.fromEntries(fields),
    { name, message, stack },
  ]);
}

export function deserializeThrown(bytes: Buffer): unknown {
  const [thrown, fields, hidden = {}] = deserialize(bytes) as [unknown, Members?, Members?];
  for (const [name, value] of Object.entries(hidden))
    Object.defineProperty(thrown, name, { value, writable: true, configurable: true });
  return fields === undefined ? thrown : Object.assign(thrown as Error, fields);
}
