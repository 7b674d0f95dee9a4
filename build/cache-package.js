// Builds the package `phyxius-cache`: the cache and the primitives, without the simulator. It has the layout
// of `cache-sim`, and no dependencies. docs/decisions/0020-two-packages.md has the reasons.
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import {
  bundleSources,
  form,
  LIBRARY_CHUNKS,
  modules,
  withoutImportMeta,
  withoutUnusedLua,
} from "./bundle.js";
import { writeCommonJs } from "./commonjs.js";
import { CACHE_SOURCE_HASH, cacheSourceHash } from "./freshness.js";
import { noticesOf } from "./notices.js";
import { keepOnlyLines } from "./source-maps.js";
import { COMMONJS_MARKERS, isOfCache } from "./types.js";
import { usedDeclarations } from "./used-declarations.js";

const NAME = "phyxius-cache";
const COPIED = ["LICENSE", "bin/phyxius-cache.js", "bin/server-flags.js", "bin/start.js"];

const { version, license, type, main, types, typesVersions, engines, bin, exports } = JSON.parse(
  readFileSync("package.json", "utf8"),
);
const entries = Object.entries(exports).filter(([, entry]) => isOfCache(entry.types ?? ""));

const manifest = {
  name: NAME,
  version,
  description: "A replicated cache for Node.js, as a library and as a server for Redis clients.",
  license,
  type,
  main,
  types,
  typesVersions: {
    "*": Object.fromEntries(Object.entries(typesVersions["*"]).filter(([, [file]]) => isOfCache(file))),
  },
  engines,
  // Beside `cache-sim`, npm may link the first name to that package, and removes the link along with it.
  bin: { [NAME]: bin[NAME], [`${NAME}-server`]: bin[NAME] },
  exports: { ...Object.fromEntries(entries), "./package.json": "./package.json" },
};

const RUNTIME_REQUIRE = "createRequire(import.meta.url)(";

/** Merges what the sources require at run time. The padding keeps the columns of the source map right. */
const withRequiredModules = (folder) => ({
  name: "with-required-modules",
  resolveId: { filter: { id: /^cache-sim\/package\.json$/ }, handler: () => resolve(folder, "package.json") },
  transform: {
    filter: { code: RUNTIME_REQUIRE },
    handler: (code) => ({
      code: code.replaceAll(RUNTIME_REQUIRE, "require(".padEnd(RUNTIME_REQUIRE.length)),
      map: null,
    }),
  },
});

/** Writes all files of the package except its types, which take much longer to make. */
export async function writeCachePackage(folder) {
  rmSync(folder, { recursive: true, force: true });
  write(join(folder, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
  for (const file of COPIED) cpSync(file, join(folder, file));
  cpSync("build/cache-readme.md", join(folder, "README.md"));

  const { output } = await bundleSources({
    input: Object.fromEntries(Object.entries(modules).filter(([, file]) => /^(?:src|packages)\//.test(file))),
    plugins: [withoutUnusedLua, withoutImportMeta, withRequiredModules(folder)],
    platform: "node",
    output: {
      ...form,
      dir: join(folder, "dist/bundle"),
      codeSplitting: { groups: LIBRARY_CHUNKS },
      sourcemap: true,
      sourcemapExcludeSources: true,
      sourcemapPathTransform: (source, map) => sourceInPackage(folder, source, map),
    },
  });
  for (const { fileName } of output)
    if (fileName.endsWith(".map")) keepOnlyLines(join(folder, "dist/bundle", fileName));
  const merged = output
    .flatMap(({ moduleIds = [] }) => moduleIds)
    .filter((id) => !id.startsWith(resolve(folder)));
  write(join(folder, "dist/THIRD-PARTY-NOTICES.txt"), noticesOf(merged));
  write(join(folder, CACHE_SOURCE_HASH), cacheSourceHash("."));
  await writeCommonJs(folder);
}

/** Makes a stack trace say `phyxius-cache/src/node/cache.ts`, wherever the package was built. */
function sourceInPackage(folder, source, map) {
  const inCheckout = relative(".", resolve(dirname(map), source));
  return relative(dirname(map), resolve(folder, inCheckout)).replaceAll(sep, "/");
}

/** Copies the package's part of `dist/types`, which must be current. */
export function writeCacheTypes(folder) {
  const files = entries.map(([, entry]) => entry.types);
  for (const [file, text] of [
    ...usedDeclarations(files, (path) => readFileSync(path, "utf8")),
    ...COMMONJS_MARKERS,
  ])
    write(join(folder, file), text);
  // TypeScript treats packages of the same name and version as one. Otherwise it would compare these types
  // with those in `cache-sim` member by member, which takes minutes and gigabytes.
  const immutable = "node_modules/immutable";
  const {
    name,
    version,
    types: typesFile,
  } = JSON.parse(readFileSync(join(immutable, "package.json"), "utf8"));
  write(
    join(folder, "dist/types", immutable, "package.json"),
    JSON.stringify({ name, version, types: typesFile }),
  );
  cpSync(join(immutable, typesFile), join(folder, "dist/types", immutable, typesFile));
}

function write(file, text) {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}
