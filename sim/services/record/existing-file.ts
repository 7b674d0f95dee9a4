/**
 * Reads an existing machine file's recording settings and entry point by parsing the file, without running
 * it.
 */
import { quoted } from "../init/code-text.ts";
import { isFile, textAt } from "../init/draft.ts";
import { rewrite } from "../init/existing/rewrite.ts";
import { Source } from "../init/existing/source.ts";
import { join, resolve } from "../nodejs/host/paths.ts";
import { folderOf, TESTS } from "./recording.ts";

export const isRecorded = (root: string, file: string): boolean =>
  textAt(join(root, file))?.includes(`${folderOf(file)}/`) === true;

export const isOfTests = (root: string, file: string): boolean =>
  textAt(join(root, file))?.includes(`${folderOf(file)}/${TESTS}`) === true;

/** Finds the syntax node of the first program's entry path in a machine file. */
function entryNodeIn(file: string, text: string) {
  const code = new Source(file, text);
  const all = code.field("machines");
  const [first] = all?.type === "ObjectExpression" ? all.properties : [];
  const call = first?.type === "Property" ? code.resolve(first.value) : undefined;
  const [entry] = call?.type === "CallExpression" ? call.arguments : [];
  return entry?.type === "Literal" ? entry : undefined;
}

/** Returns the absolute path of the first program's entry point, or undefined if that is not a file. */
export function entryIn(root: string, file: string): string | undefined {
  const path = resolve(root, String(entryNodeIn(file, textAt(join(root, file)) ?? "")?.value));
  return isFile(path) ? path : undefined;
}

export function replaceEntry(root: string, file: string, entry: string): void {
  const text = textAt(join(root, file)) ?? "";
  const node = entryNodeIn(file, text);
  if (node !== undefined)
    rewrite(join(root, file), text.slice(0, node.start) + quoted(entry) + text.slice(node.end));
}

/** Returns the arguments that the machine file passes to `recorded()`, as far as they are literals. */
export function recordedIn(
  root: string,
  file: string,
): { source?: string; port?: number; exclude?: string[] } {
  const code = new Source(file, textAt(join(root, file)) ?? "");
  const call = code.field("operations");
  const [source, options] =
    call?.type === "CallExpression" ? call.arguments.map((each) => code.resolve(each)) : [];
  const port = code.property(options, "port")?.value;
  const exclude = code.property(options, "exclude")?.value;
  return {
    ...(exclude?.type === "ArrayExpression" && {
      exclude: exclude.elements.flatMap((each) => (each?.type === "Literal" ? String(each.value) : [])),
    }),
    ...(source?.type === "Literal" && { source: String(source.value).replace(/^\.\//, "") }),
    ...(port?.type === "Literal" && { port: Number(port.value) }),
  };
}
