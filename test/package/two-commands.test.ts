/** `npm start` and `npm test` in a new clone. `.ci/run` tries them with the real packages. */
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { describe, expect, test } from "vitest";
import { run } from "../../sim/cli/routes/run.ts";
import { execute, root } from "../support/cli.ts";
import { writeProject } from "../support/project.ts";

const { firstLook } = await import(pathToFileURL(join(root, "build/first-look.js")).href);

test.each([
  ["--policy paxos --fail-fast", "--tag core --seeds 1..2"],
  ["--json calm", "--seeds 1..2"],
  ["--fail-fast calm --seed=3", ""],
  ["--time-budget 1s --tag network", "--seeds 1..2"],
])('npm start -- %s runs a campaign with the added default flags "%s"', (given, added) => {
  const words = (text: string): string[] => text.split(" ").filter(Boolean);
  expect(firstLook(words(given), run.flags)).toEqual(["run", ...words(added), ...words(given)]);
});

const PG_DUMP = "node_modules/@electric-sql/pglite-tools/dist";

/** Changes the files as npm would, logs what it was asked for, and fails if `broken` exists. */
const NPM = `#!/bin/sh
printf '%s ' "$1" >>log
[ -e broken ] && exit 1
[ "$1" = run ] && exec node build/main.js
mkdir -p node_modules/yaml
case "$*" in *build/bundler*) mkdir -p node_modules/rolldown ;; esac
case "$*" in *--include=dev*) mkdir -p node_modules/typescript ${PG_DUMP} && touch ${PG_DUMP}/pg_dump.wasm ;; esac
case "$*" in *short-tests*) mkdir -p node_modules/express ;; esac
case "$*" in *other-checks*) mkdir -p node_modules/knip ;; esac
cp package-lock.json node_modules/.package-lock.json
`;

const lock = (version: string): string =>
  JSON.stringify({
    packages: {
      "": { dependencies: { yaml: version }, devDependencies: { typescript: version } },
      "build/bundler": { dependencies: { rolldown: version } },
      "build/short-tests": { devDependencies: { express: version } },
      "build/other-checks": { devDependencies: { knip: version } },
      "node_modules/zod": { version, inBundle: true },
      ...Object.fromEntries(
        ["yaml", "rolldown", "typescript", "express", "knip"].map((name) => [
          `node_modules/${name}`,
          { version },
        ]),
      ),
    },
  });

const loggingStep = (name: string): string =>
  `import { appendFileSync } from "node:fs"; export const ${name} = () => appendFileSync("log", "${name} ");`;

function createCheckout() {
  const cwd = writeProject({
    "package.json": '{ "type": "module" }',
    "package-lock.json": lock("1.0.0"),
    "packages/clock/a.ts": "",
    "src/a.ts": "",
    "dist/bundle/a.js": "",
    "build/transpile.js": "export function transpile() {}",
    "build/bundle.js": loggingStep("bundle"),
    "build/commonjs.js": loggingStep("writeCommonJs"),
    "build/types.js": loggingStep("writeDeclarations"),
  });
  for (const file of [
    "build/ready",
    "build/prepare",
    "build/prune",
    "build/install",
    "build/main",
    "build/freshness",
    "bin/start",
  ])
    cpSync(join(root, `${file}.js`), join(cwd, `${file}.js`));
  writeFileSync(join(cwd, "bin/npm"), NPM, { mode: 0o755 });
  /** Returns the exit code, the commands given to npm, and the build steps. */
  async function call(script: string, variables: Record<string, string> = {}): Promise<string> {
    writeFileSync(join(cwd, "log"), "");
    const env = { PATH: `${join(cwd, "bin")}:${process.env["PATH"]}`, ...variables };
    const { code } = await execute(process.execPath, `build/${script}`.split(" "), { cwd, env });
    return `${code} ${readFileSync(join(cwd, "log"), "utf8")}`.trim();
  }
  return { cwd, call };
}

describe.skipIf(process.platform === "win32")("in a new clone", () => {
  test("each command installs and builds only what is missing", async () => {
    const { cwd, call } = createCheckout();
    expect(await call("ready.js start")).toBe("0 ci run bundle");
    expect(await call("ready.js test")).toBe("0 install run bundle");
    expect(await call("ready.js")).toBe("0 install");
    expect(await call("ready.js start")).toBe("0");
    writeFileSync(join(cwd, "src/a.ts"), "export {};");
    expect(await call("ready.js test")).toBe("0 run bundle");
    writeFileSync(join(cwd, "package-lock.json"), lock("1.0.1"));
    expect(await call("ready.js test")).toBe("0 ci run bundle");
    rmSync(join(cwd, "src/a.ts"));
    writeFileSync(join(cwd, "broken"), "");
    expect([await call("ready.js test"), await call("ready.js test")]).toEqual(["2 run", "2 run"]);
  });

  test("installing from a git URL and npm pack each make a full build of the package", async () => {
    const { cwd, call } = createCheckout();
    const steps = "bundle writeCommonJs writeDeclarations";
    expect(await call("prepare.js", { _PACOTE_NO_PREPARE_: cwd })).toBe(`0 ci ${steps}`);
    expect(await call("prepare.js", { npm_command: "pack" })).toBe(`0 ${steps}`);
  });

  test("the package gets the code and licences of a dependency, without its sources, source maps and tests", async () => {
    const { cwd, call } = createCheckout();
    const zod = join(cwd, "node_modules/zod");
    for (const folder of ["src", "test", "v4"]) mkdirSync(join(zod, folder), { recursive: true });
    for (const file of ["src/a.ts", "test/LICENSE", "test/a.js", "v4/a.js", "v4/a.js.map"])
      writeFileSync(join(zod, file), "");
    await call("prepare.js", { npm_command: "pack" });
    expect(readdirSync(zod, { recursive: true, encoding: "utf8" }).toSorted()).toEqual([
      "src",
      "test",
      "test/LICENSE",
      "v4",
      "v4/a.js",
    ]);
  });
});
