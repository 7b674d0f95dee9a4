// Collects the types that users see in `dist/types`. The compiler's output speaks of the primitives as packages of their
// own, which only the workspace has; here they are files beside the others.
import { execSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, posix, relative, sep } from "node:path";

const OUT = "dist/types";

/** Everything in quotes that a declaration file imports, exports or names by `import("...")`. */
const SPECIFIER = /(\b(?:from|import|declare module)\s*\(?\s*)"([^"]+)"/g;

/** Has the compiler write declarations without checking types, and collects the public ones. */
export function writeDeclarations() {
  execSync("npx tsc -b sim --noCheck", { stdio: "inherit" });
  const files = [...collectTypes()];
  // Current files stay in place, because CI packs them while it checks the API reference.
  if (files.every(([file, text]) => existsSync(file) && readFileSync(file, "utf8") === text)) return;
  rmSync(OUT, { recursive: true, force: true });
  for (const [file, text] of files) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
}

/** Returns the text of each declaration file that the exports of `package.json` need, by its path in `dist/types`. */
function collectTypes() {
  const texts = new Map();
  const { exports } = JSON.parse(readFileSync("package.json", "utf8"));
  const waiting = Object.values(exports).flatMap(({ types = [] }) => types);
  const copied = new Set(waiting);
  for (const target of copied) {
    let text = readFileSync(compiledFile(target), "utf8").replace(/^\/\/# sourceMappingURL=.*\n?/m, "");
    // Every entry point must see the declarations that fill in `OpaqueTypes`.
    if (target.endsWith("/contract/opaque.d.ts")) text += 'import "../../cli/library/system-hooks.ts";\n';
    const rewritten = text.replace(SPECIFIER, (whole, before, specifier) => {
      const wanted = targetOf(specifier, target);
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
    forJest.replace(SPECIFIER, '$& with { "resolution-mode": "import" }'),
  );
  texts.set(exports["./sim"].require.types, 'import sim = require("./index.js");\nexport = sim;\n');
  return texts;
}

/** Where the compiler put what becomes `dist/types/sim/cli/entries/index.d.ts` or `dist/types/packages/clock/index.d.ts`. */
function compiledFile(target) {
  const path = relative(OUT, target).split(sep).join("/");
  const inPackage = /^packages\/(\w+)\/(.*)$/.exec(path);
  return inPackage === null ? join("dist", path) : join("packages", inPackage[1], "dist", inPackage[2]);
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
