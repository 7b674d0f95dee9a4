import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { portablePath } from "../../../sim/services/nodejs/host/paths.ts";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import { ownPlace } from "../../../sim/services/nodejs/program/places.ts";
import { loadProgram } from "../../../sim/services/nodejs/program/program.ts";
import { machinesOf } from "../../../sim/services/machine-file/service-machines.ts";
import { writeProject } from "../../support/project.ts";
import { printedBy } from "../support/printed-by.ts";

function writeProgram(name: string, text: string): string {
  const file = join(mkdtempSync(join(tmpdir(), "programs-")), name);
  writeFileSync(file, text);
  return file;
}

test("a missing program or import is rejected with the file's name", async () => {
  await expect(loadProgram("/no/such/program.ts")).rejects.toThrow(
    "/no/such/program.ts: there is no such file",
  );
  const file = writeProgram("lost.mjs", 'import { nothing } from "./nowhere.mjs";\nconsole.log(nothing);\n');
  await expect(loadProgram(file)).rejects.toThrow(`${file}:1:25: Could not resolve './nowhere.mjs'`);
});

test("a missing package is named even if another import is a sloppy-mode module", async () => {
  const file = writeProgram(
    "buyer.mjs",
    'import old from "old";\nimport gone from "gone";\nconsole.log(old, gone);\n',
  );
  const folder = join(dirname(file), "node_modules", "old");
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "index.js"), "undeclared = 1;\nmodule.exports = undeclared;\n");
  await expect(loadProgram(file)).rejects.toThrow(`${file}: there is no module gone`);
});

test.each([
  ["main.mjs", "gone/config", "if gone is a package, run npm install gone"],
  ["main.mjs", "@scope/gone/lib/config.js", "if @scope/gone is a package, run npm install @scope/gone"],
  ["main.mjs", "#db", 'map it to an existing file in "imports" of package.json'],
  ["main.mjs", "@/db", 'if it is a path alias, declare it in "paths" of tsconfig.json'],
  ["main.mjs", "~/db", 'if it is a path alias, declare it in "paths" of tsconfig.json'],
  ["main.ts", "@app/db", 'the alias "@app/*" in "paths" of tsconfig.json leads to no file'],
  [
    "main.mjs",
    "@app/db",
    'the alias "@app/*" of tsconfig.json applies to JavaScript files only with "allowJs"',
  ],
  [
    "main.mjs",
    "lib/db",
    'to import from your folder lib, write a relative path, or set "baseUrl" in tsconfig.json',
  ],
  [
    "main.mjs",
    "old/config",
    'the package old is there, but does not provide it: check its version, its "exports", and whether it is built',
  ],
])(
  "the error for %s, which imports the missing %s, gives advice on the package, not the subpath",
  async (name, specifier, advice) => {
    const file = writeProgram(name, `import "${specifier}";\n`);
    for (const folder of ["lib", "node_modules/old"])
      mkdirSync(join(dirname(file), folder), { recursive: true });
    writeFileSync(
      join(dirname(file), "tsconfig.json"),
      '{ "compilerOptions": { "paths": { "@app/*": ["./lib/*"] } } }',
    );
    await expect(loadProgram(file)).rejects.toMatchObject({
      message: `${file}: there is no module ${specifier}: ${advice}`,
    });
  },
);

test("loadProgram rejects a folder, and reports an invalid package.json", async () => {
  const file = writeProgram("sound.mjs", "console.log(1);\n");
  const folder = dirname(file);
  await expect(loadProgram(folder)).rejects.toThrow(`${folder}: this is a folder; name the file in it`);
  writeFileSync(join(folder, "package.json"), '{ "name": shop }');
  await expect(loadProgram(file)).rejects.toThrow(`${file}: the package.json next to it, or in a folder`);
});

test("an error thrown while a package loads is attributed to the file that imports it", async () => {
  const file = writeProgram("user.mjs", 'import needy from "needy";\n\nconsole.log(needy);\n');
  const folder = join(dirname(file), "node_modules", "needy");
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "index.js"), 'module.exports = 1;\nthrow new Error("no key");\n');
  const program = await loadProgram(file);
  const { kernel, endings } = createMachines({ programs: { n1: program } });
  await kernel.run(1_000_000);
  const error = endings[0]?.error as Error | undefined;
  const stack = error?.stack ?? "";
  expect(stack).toContain(`${portablePath(join(folder, "index.js"))}:2:`);
  expect(ownPlace(stack)).toBe(`${file}:1:1`);
});

test("a computed import() resolves built-in modules, and fails as in Node for a missing file", async () => {
  const file = writeProgram(
    "computed.mjs",
    `const text = "import(name) stays as it is";
for (const name of ["node:path", "./other.mjs"]) {
  await import(name).then(
    (module) => console.log(text, typeof module.join, typeof module.default.join),
    ({ code, message }) => console.log(code, message),
  );
}
`,
  );
  const { kernel, written } = createMachines({ programs: { n1: await loadProgram(file) } });
  await kernel.run(1_000_000);
  expect(written.map(({ text }) => text)).toEqual([
    "import(name) stays as it is function function\n",
    `ERR_MODULE_NOT_FOUND Cannot find module '${dirname(file)}/other.mjs' imported from ${file}\n`,
  ]);
});

test.each([
  ["child_process", "spawn", 'require("node:child_process").spawn("node")'],
  ["domain", "create", 'require("node:domain").create()'],
  ["fs", "symlinkSync", 'require("node:fs").symlinkSync("a", "b")'],
])(
  "an unsupported %s call ends the program with its location and advice, even if caught",
  async (_module, name, call) => {
    const file = writeProgram(
      "uses.cjs",
      `console.log("loaded");\ntry {\n  ${call};\n} catch {}\nconsole.log("never");\n`,
    );
    const { kernel, endings, written } = createMachines({ programs: { n1: await loadProgram(file) } });
    await kernel.run(1_000_000);
    expect(written).toHaveLength(2);
    expect(written[1]?.text).toMatch(
      new RegExp(`^Uncaught UnsimulatedError: ${file}:3:\\d+: .*${name} cannot be simulated: .+`),
    );
    expect(endings).toMatchObject([{ machine: "n1", code: 1 }]);
  },
);

test("a damaged native addon fails as in Node", async () => {
  const file = writeProgram(
    "addon.cjs",
    'try { require("./own.node"); } catch ({ code, message }) { console.log(code, message); }',
  );
  const addon = join(dirname(file), "own.node");
  writeFileSync(addon, "\x7fELF");
  const { kernel, written } = createMachines({ programs: { n1: await loadProgram(file) } });
  await kernel.run(1_000_000);
  expect(written[0]?.text).toContain(`ERR_DLOPEN_FAILED ${addon}: `);
});

test("a syntax error is reported with its file, line and column", async () => {
  const file = writeProgram("broken.ts", "const a: number = 1;\nconst b = (;\n");
  await expect(loadProgram(file)).rejects.toThrow(`${file}:2:12: Unexpected token`);
});

test("a CommonJS module keeps __filename and its strict mode after a shebang, comment or directive", async () => {
  const beginnings = [
    "",
    "'use strict'\n",
    '// a comment\n"use strict";\n',
    "#!/usr/bin/env node\n/* a\ncomment */\n",
  ];
  for (const beginning of beginnings) {
    const file = writeProgram(
      "old.cjs",
      `${beginning}console.log(true ? __filename : 0, (function () { return this === undefined })())`,
    );
    const { kernel, written } = createMachines({ programs: { n1: await loadProgram(file) } });
    await kernel.run(1000);
    expect(written.map(({ text }) => text)).toEqual([`${file} ${beginning.includes("use strict")}\n`]);
  }
});

test("a substituted package also applies to dependencies, and can wrap the original", async () => {
  const folder = writeProject({
    "main.mjs": 'import user from "user"; import part from "absent/part.js"; console.log(user, part);',
    "wrapper.cjs": 'module.exports = `wrapped ${require("native")}`;',
    "node_modules/user/index.js": 'module.exports = require("native");',
    "node_modules/native/index.js": 'module.exports = "native";',
    "node_modules/pure/part.js": 'module.exports = "pure";',
  });
  const substitutes = {
    from: join(folder, "x.sim.ts"),
    packages: { native: "./wrapper.cjs", absent: "pure" },
  };
  expect(await printedBy({ n1: await loadProgram(join(folder, "main.mjs"), { substitutes }) })).toBe(
    "wrapped native pure\n",
  );
});

test("an unsupported option in NODE_OPTIONS is rejected", async () => {
  await expect(
    loadProgram(writeProgram("a.js", ""), {}, { NODE_OPTIONS: "--preserve-symlinks" }),
  ).rejects.toThrow("--preserve-symlinks in NODE_OPTIONS cannot be simulated");
});

test("execFile of an external command fails with ENOENT and a warning", async () => {
  const file = writeProgram(
    "asks.cjs",
    'require("child_process").execFile("npm", ["-v"], ({ code }) => console.log(code));',
  );
  expect(await printedBy({ n1: await loadProgram(file) })).toMatch(
    /child_process cannot run "npm".*\nENOENT\n$/s,
  );
});

test("a package's command resolves to its bin file, not to pnpm's shell shim", () => {
  const folder = writeProject({
    "node_modules/.bin/serve": "#!/bin/sh",
    "node_modules/@a/b/package.json": '{ "bin": { "serve": "bin/run" } }',
    "node_modules/@a/b/bin/run": "",
  });
  const [machine] = machinesOf(join(folder, "x.sim.ts"), {
    machines: { a: { program: "serve" } },
    operations: {},
  });
  expect(machine?.file).toBe(join(folder, "node_modules/@a/b/bin/run"));
});

test("reassigning a global affects all modules of that program, and no other program", async () => {
  const folder = writeProject({
    "main.cjs":
      'const name = require("./name.cjs");\nPromise = class Own extends Promise {};\nconsole.log(Promise.name, name());',
    "name.cjs": "module.exports = () => Promise.name;",
    "other.cjs": "console.log(Promise.name);",
  });
  const [n1, n2] = [
    await loadProgram(join(folder, "main.cjs")),
    await loadProgram(join(folder, "other.cjs")),
  ];
  expect(await printedBy({ n1, n2 })).toBe("Own Own\nPromise\n");
});
