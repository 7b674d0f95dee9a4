import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { cli, emptyFolder, root } from "../support/cli.ts";

const moduleUrl = (code: string): string => `data:text/javascript,${encodeURIComponent(code)}`;

const HOOKS = moduleUrl(`import { appendFileSync } from "node:fs";
  export const load = (url, context, next) => (appendFileSync("loaded.txt", url + "\\n"), next(url, context));`);
/** Every thread runs this preload, so the list includes the modules of workers. */
const PRELOAD = moduleUrl(`import { register } from "node:module"; register("${HOOKS}");`);

test("a failing cache campaign loads no module from services, in any thread", async () => {
  const cwd = emptyFolder();
  const command =
    "run partition-heal --policy naive --strict --seeds 1 --workers 1 --html --json --output html=a.html";
  await cli(command.split(" "), { cwd, env: { NODE_OPTIONS: `--import=${PRELOAD}` } });
  const sources = JSON.parse(readFileSync(join(root, "dist/bundle-sources.json"), "utf8")) as Record<
    string,
    string[]
  >;
  const bundled = readFileSync(join(cwd, "loaded.txt"), "utf8").match(/(?<=\/dist\/bundle\/).+/g) ?? [];
  const loaded = bundled.flatMap((file) => sources[file] ?? []).map((path) => path.replaceAll("\\", "/"));
  for (const file of ["cli/worker.ts", "report/html/page-payload.ts", "report/campaign/outputs.ts"])
    expect(loaded).toContainEqual(expect.stringContaining(file));
  expect(loaded.filter((path) => path.includes("/sim/services/"))).toEqual([]);
});
