/** Loads the instrumented copy of the built-in policies, which `build/recorded-policies.js` makes. */
import { readFileSync } from "node:fs";
import { SourceMap, type SourceMapPayload } from "node:module";
import { builtModule } from "../files/package-files.ts";
import type { RecordedCode, RecordedFile } from "../instrument/recorded-code.ts";

type Loading = Promise<{ readonly policies: readonly unknown[]; readonly code: RecordedCode }>;

let loading: Loading | undefined;

export const loadRecordedPolicies = (): Loading => (loading ??= load());

async function load(): Loading {
  const url = builtModule("recorded-policies");
  const { policies, files } = (await import(url.href)) as { policies: unknown[]; files: RecordedFile[] };
  return { policies, code: bundledCode(url, files) };
}

/** The code of a bundle with instrumented files, which has a source map beside it. */
export function bundledCode({ href }: URL, files: readonly RecordedFile[]): RecordedCode {
  const indexes = new Map(files.map(({ file }, at) => [file, at]));
  const map = new SourceMap(JSON.parse(readFileSync(new URL(`${href}.map`), "utf8")) as SourceMapPayload);
  const name = href.slice(href.lastIndexOf("/") + 1);
  const placeOf: RecordedCode["placeOf"] = (script, line, column) => {
    if (!script.endsWith(name)) return undefined;
    const entry = map.findEntry(line - 1, column - 1);
    if (!("originalSource" in entry)) return undefined;
    const file = indexes.get(entry.originalSource.replace(/^(?:\.\.\/)+/, ""));
    return file === undefined ? undefined : [file, entry.originalLine + 1];
  };
  return { files, placeOf };
}
