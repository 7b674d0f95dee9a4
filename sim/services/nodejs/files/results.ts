/** How programs get what they have asked for: in the encoding that they name, and only as long as they want it. */
import { optionsOf } from "./arguments.ts";

const WITH_TEXT: ReadonlySet<string> = new Set(["readdir", "readlink", "realpath", "mkdtemp"]);

/** @param name that of the function */
export function encoded(name: string, value: unknown, [, options]: readonly unknown[]): unknown {
  if (!WITH_TEXT.has(name)) return value;
  const encoding = optionsOf<object>(options).encoding as BufferEncoding | "buffer" | null | undefined;
  if (encoding === undefined || encoding === null || /^utf-?8$/i.test(encoding)) return value;
  const encode = (each: unknown): unknown => {
    if (typeof each !== "string") {
      const entry = each as { name: unknown };
      entry.name = encode(entry.name);
      return entry;
    }
    const bytes = Buffer.from(each);
    return encoding === "buffer" ? bytes : bytes.toString(encoding);
  };
  return Array.isArray(value) ? value.map(encode) : encode(value);
}

/** Some functions take it among their options, which come last. */
export function signalOf(args: readonly unknown[]): AbortSignal | undefined {
  const { signal } = Object(args.at(-1)) as { readonly signal?: unknown };
  return signal instanceof AbortSignal ? signal : undefined;
}

export function abortError({ reason }: AbortSignal): Error {
  const error = new Error("The operation was aborted", { cause: reason });
  return Object.assign(error, { name: "AbortError", code: "ABORT_ERR" });
}
