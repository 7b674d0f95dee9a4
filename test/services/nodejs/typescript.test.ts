import { join } from "node:path";
import { expect, test } from "vitest";
import { loadProgram } from "../../../sim/services/nodejs/program/program.ts";
import { type Files, writeProject } from "../../support/project.ts";
import { printedBy } from "../support/printed-by.ts";

const run = async (files: Files): Promise<string> =>
  printedBy({ n1: await loadProgram(join(writeProject(files), "main.ts")) });

test.each([
  ["commonjs", "function"],
  ["module", "undefined"],
])(
  "TypeScript path aliases, extensions, type imports and stack traces work with type: %s",
  async (type, require) => {
    const text = await run({
      "package.json": JSON.stringify({ type }),
      "tsconfig.json": '{ "extends": "./base.json", /* a comment */ }',
      "base.json": '{ "compilerOptions": { "paths": { "@/*": ["./src/*"] } } }',
      "main.ts": `import { Color, Shape } from "@/parts";
      import old from "./old.cjs";
      interface Gone {}
      const shape: Shape = new Error();
      console.log(Color[0], old, typeof require, shape.stack.match(/main.ts:\\d+:\\d+/)[0]);
      import("./src/" + "late").then((late) => console.log(late.default));`,
      "old.cjs": "exports.a = 1;",
      "src/late.ts": "export default 5;",
      "src/parts/index.ts": 'export { Color, Shape } from "./color.js";',
      "src/parts/color.ts": "export const enum Color { Red }\nexport interface Shape {}",
    });
    expect(text).toBe(`Red { a: 1 } ${require} main.ts:4:28\n5\n`);
  },
);

test("import = and export = compile to CommonJS, and importers of top-level await become ES modules", async () => {
  const text = await run({
    "main.ts": 'import { a } from "./a"; import b from "./b"; console.log(a, b);',
    "a.ts": "export const a = await 1;",
    "b.ts": 'import path = require("path"); export = path.basename(__filename);',
  });
  expect(text).toBe("1 b.ts\n");
});

test("decorator metadata resolves imported types, and imports load in source order, as with tsc", async () => {
  const text = await run({
    "tsconfig.json":
      '{ "compilerOptions": { "experimentalDecorators": true, "emitDecoratorMetadata": true } }',
    "main.ts": `Reflect.metadata = (_, types) => () => console.log(types.map((type) => type.name).join());
      import { Store, Level, Count, Ids, Settings, Alias } from "./all";
      import { Declared, Role } from "./declared";
      import type { Size } from "./types";
      @(() => {}) export class Main { constructor(private a: Store, b: Level, c: Count, d: Ids, e: Settings, f: Declared, g: Date, h: Alias, i: Role, j: Size) {} }`,
    "all.ts": 'export * from "./parts";',
    "declared.d.ts": "export interface Declared {} declare type Role = 'admin' | 'user';",
    "types/index.d.ts": "export type Size = 1 | 2;",
    "parts.ts": `import { Main } from "./main";
      @(() => {}) export class Store { constructor(cycle: Main) {} }
      export enum Level { Low = "low", High = "high" } export enum Count { One }
      export type Ids = string[]; export interface Settings {}
      export type Alias = Store & { a: 1 }; export const Alias = Store;`,
  });
  expect(text).toBe("Object\nStore,String,Number,Array,Object,Object,Date,Store,String,Number\n");
});

test.each(["import", "require"])(
  "the frame of __decorate is in the decorated file, as with tsc (%s)",
  async (way) => {
    const text = await run({
      "tsconfig.json": '{ "compilerOptions": { "experimentalDecorators": true } }',
      "main.ts": `${way === "import" ? 'import { entity } from "./entity";' : 'const { entity } = require("./entity");'}
      @entity class Book {}`,
      "entity.ts":
        "export const entity = () => console.log(/__decorate .*?(\\w+\\.\\w+):\\d/.exec(new Error().stack)[1]);",
    });
    expect(text).toBe("main.ts\n");
  },
);

test("standard decorators are rejected as unsupported, with their location", async () => {
  await expect(run({ "main.ts": "\n@sealed class A {}" })).rejects.toThrow(
    "main.ts:2:1: standard decorators are not supported",
  );
});
