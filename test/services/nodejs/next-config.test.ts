import { join } from "node:path";
import { expect, test } from "vitest";
import { loadProgram } from "../../../sim/services/nodejs/program/program.ts";
import { writeProject } from "../../support/project.ts";
import { printedBy } from "../support/printed-by.ts";

test("next.config.ts is compiled without the addon of Next.js, as CommonJS", async () => {
  const compiler = "next/dist/build/next-config-ts/transpile-config.js";
  const folder = writeProject({
    [`node_modules/${compiler}`]: `throw new Error("needs the addon");`,
    "package.json": `{ "type": "module" }`,
    "base.ts": `export const basePath: string = "/shop";`,
    "next.config.ts": `import { basePath } from "./base"; export default { basePath, root: typeof __dirname } satisfies object;`,
    "main.cjs": `require("${compiler}").transpileConfig({ nextConfigPath: __dirname + "/next.config.ts" })
      .then((exports) => console.log(exports.default));`,
  });
  expect(await printedBy({ app: await loadProgram(join(folder, "main.cjs")) })).toBe(
    "{ basePath: '/shop', root: 'string' }\n",
  );
});
