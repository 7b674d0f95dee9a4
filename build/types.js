// Collects the types that users see in `dist/types`. The compiler's output speaks of the primitives as
// packages of their own, which only the workspace has; here they are files beside the others.
import { execFileSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
  readdirSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, posix, relative, sep } from "node:path";
import { isIncluded } from "./freshness.js";

const OUT = "dist/types";

/**
 * Everything in quotes that a declaration file imports, exports or names by `import("...")`. Comments match
 * too, without groups.
 */
const SPECIFIER = /\/\*\*[\s\S]*?\*\/|(\b(?:from|import|declare module)\s*\(?\s*)"([^"]+)"/g;

/**
 * A class with private members is compatible only with itself. Without them, a `Cache` or a `Policy` of
 * `phyxius-cache` is also one of `cache-sim`.
 */
const PRIVATE_MEMBER =
  /^(?: +\/\*\*(?:(?!\*\/)[\s\S])*\*\/\r?\n)? +(?:private (?!constructor).*|#private);\r?\n/gm;

/** Whether a declaration file describes code that both packages contain. */
export const isOfCache = (file) => /^\.\/dist\/types\/(?:src|packages)\//.test(file);

/**
 * The cache's declarations count as CommonJS, because an ES module can import those, but not the other way
 * round.
 */
export const COMMONJS_MARKERS = ["src", "packages"].map((folder) => [
  `./${OUT}/${folder}/package.json`,
  '{ "type": "commonjs" }\n',
]);

/** The file with the declarations of an entry of `exports`. The cache's `.d.mts` files only re-export it. */
export const declarationsOfEntry = ({ types }) => types?.replace(/\.d\.mts$/, ".d.ts");

/** Has the compiler write declarations without checking types, and collects the public ones. */
export function writeDeclarations() {
  const files = [...withCompiled(collectTypes)];
  // Current files stay in place, because CI packs them while it checks the API reference.
  if (files.every(([file, text]) => existsSync(file) && readFileSync(file, "utf8") === text)) return;
  rmSync(OUT, { recursive: true, force: true });
  for (const [file, text] of files) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
}

/**
 * Passes a temporary folder with the compiler's output to `use`. One project on one thread takes half the CPU
 * time of `tsc -b`.
 */
function withCompiled(use) {
  const folder = mkdtempSync(join(tmpdir(), "declarations-"));
  const flags = ["-p", "build/tsconfig.declarations.json", "--singleThreaded", "--outDir", folder];
  // The compiler is written in Go, and would spend much of its time on collecting garbage.
  const env = { GOGC: "400", ...process.env };
  try {
    execFileSync(process.execPath, ["node_modules/typescript/bin/tsc", ...flags], { env, stdio: "inherit" });
    return use(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Returns the text of each declaration file that the exports of `package.json` need, by its path in
 * `dist/types`.
 */
function collectTypes(compiled) {
  const texts = new Map();
  const { exports } = JSON.parse(readFileSync("package.json", "utf8"));
  const waiting = Object.values(exports)
    .flatMap((entry) => declarationsOfEntry(entry) ?? [])
    .filter(isIncluded);
  const copied = new Set(waiting);
  for (const target of copied) {
    let text = readFileSync(join(compiled, compiledFile(target)), "utf8");
    if (isOfCache(target)) text = text.replaceAll(PRIVATE_MEMBER, "");
    text = withScenarioNames(text);
    // Every entry point must see the declarations that fill in `OpaqueTypes`.
    if (target.endsWith("/contract/opaque.d.ts") && isIncluded("sim/services/"))
      text += 'import "../../services/plugin/system-hooks.ts";\n';
    const rewritten = text.replace(SPECIFIER, (whole, before, specifier) => {
      const wanted = specifier && targetOf(specifier, target);
      if (wanted === undefined) return whole;
      copied.add(wanted);
      return `${before}"${relativeTo(target, wanted)}"`;
    });
    texts.set(target, rewritten);
  }
  // CommonJS may import the types of an ES module only if it says so.
  const forJest = texts.get(exports["./jest"].types).replaceAll("import { type ", "import type { ");
  texts.set(
    exports["./jest"].require.types,
    forJest.replace(SPECIFIER, (whole, before) =>
      before ? `${whole} with { "resolution-mode": "import" }` : whole,
    ),
  );
  texts.set(exports["./sim"].require.types, 'import sim = require("./index.js");\nexport = sim;\n');
  for (const file of waiting.filter(isOfCache))
    texts.set(file.replace(/ts$/, "mts"), `export * from "${relativeTo(file, file)}";\n`);
  return new Map([...texts, ...COMMONJS_MARKERS]);
}

/** Fills the type `ShippedScenarioName` with the names of the files in `scenarios/`. */
export function withScenarioNames(text) {
  return text.replace(/(?<=type ShippedScenarioName = )never/, () => {
    const names = readdirSync("scenarios").flatMap((file) => /^(.*)\.yaml$/.exec(file)?.[1] ?? []);
    return names
      .sort()
      .map((name) => `"${name}"`)
      .join(" | ");
  });
}

/**
 * Where the compiler put what becomes `dist/types/sim/cli/entries/index.d.ts` or
 * `dist/types/packages/clock/index.d.ts`.
 */
function compiledFile(target) {
  const path = relative(OUT, target).split(sep).join("/");
  return path.replace(/^packages\/\w+\//, "$&src/");
}

/** The copy that a specifier means, or undefined for a package that is installed as a dependency. */
function targetOf(specifier, from) {
  if (specifier.startsWith(".")) {
    return `./${posix.join(posix.dirname(from), specifier.replace(/\.[jt]s$/, ".d.ts"))}`;
  }
  const [scope, name, file = "index"] = specifier.split("/");
  return scope === "@phyxius" ? `./${OUT}/packages/${name}/${file}.d.ts` : undefined;
}

function relativeTo(from, target) {
  const path = posix.relative(posix.dirname(from), target).replace(/\.d\.ts$/, ".js");
  return path.startsWith(".") ? path : `./${path}`;
}
