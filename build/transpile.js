// Writes a JavaScript file and a source map for each TypeScript source. Tests and benchmarks import these
// files, because they use modules that the bundle does not export.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { posix } from "node:path";
import { transformSync } from "rolldown/utils";
import { inputFiles, SOURCES } from "./freshness.js";

/** Matches `target` and `verbatimModuleSyntax` of `tsconfig.json`. */
export const TRANSFORM = { target: "es2022", typescript: { onlyRemoveTypeImports: true } };

/** Maps each source to its size and time of change when it was last transpiled. */
const MANIFEST = "dist/transpiled.json";

const outputOf = (source) =>
  (source.startsWith("packages/") ? source.replace("/src/", "/dist/") : `dist/${source}`).replace(
    /ts$/,
    "js",
  );

/** Transpiles the sources that have changed, and removes the output of deleted ones. */
export function transpile() {
  const previous = readManifest();
  const current = {};
  const toolVersion = ["package-lock.json", "build/transpile.js"]
    .map((file) => statSync(file).mtimeMs)
    .join(" ");
  for (const folder of [...SOURCES, ...readdirSync("packages").map((name) => `packages/${name}/src`)]) {
    for (const [source, { size, mtimeMs }] of inputFiles(".", folder)) {
      if (!/(?<!\.d)\.ts$/.test(source)) continue;
      current[source] = `${size} ${mtimeMs} ${toolVersion}`;
      if (current[source] !== previous[source] || !existsSync(outputOf(source))) transpileFile(source);
    }
  }
  for (const source of Object.keys(previous))
    if (!(source in current))
      for (const suffix of ["", ".map"]) rmSync(outputOf(source) + suffix, { force: true });
  writeFileSync(MANIFEST, JSON.stringify(current));
}

function readManifest() {
  try {
    return JSON.parse(readFileSync(MANIFEST, "utf8"));
  } catch {
    // This is the first build, or the previous one was interrupted.
    return {};
  }
}

function transpileFile(source) {
  const output = outputOf(source);
  const { code, map, errors } = transformSync(source, readFileSync(source, "utf8"), {
    ...TRANSFORM,
    typescript: { ...TRANSFORM.typescript, rewriteImportExtensions: "rewrite" },
    tsconfig: false,
    sourcemap: true,
  });
  if (errors.length > 0) throw errors[0];
  const folder = posix.dirname(output);
  const sources = [posix.relative(folder, source)];
  mkdirSync(folder, { recursive: true });
  writeFileSync(
    `${output}.map`,
    JSON.stringify({ version: 3, sources, names: map.names, mappings: map.mappings }),
  );
  writeFileSync(output, `${code}//# sourceMappingURL=${posix.basename(output)}.map\n`);
}
