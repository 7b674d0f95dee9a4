/** `npm start` and `npm test` in a new clone. `.ci/run` tries them with the real packages. */
import { cpSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { run } from "../../sim/cli/routes/run.ts";
import { execute, root } from "../support/cli.ts";
import { writeProject } from "../support/project.ts";

const { firstLook } = await import(pathToFileURL(join(root, "build/first-look.js")).href);

test.each([
  ["--policy paxos --fail-fast", "--tag core --seeds 1..2"],
  ["--json calm", "--seeds 1..2"],
  ["--fail-fast calm --seed=3", ""],
  ["--time-budget 1s --tag network", "--seeds 1..2"],
])("npm start -- %s adds %s", (given, added) => {
  const words = (text: string): string[] => text.split(" ").filter(Boolean);
  expect(firstLook(words(given), run.flags)).toEqual(["run", ...words(added), ...words(given)]);
});

/** Does to the files what the real one does, and fails if `broken` exists. */
const NPM = `#!/bin/sh
[ -e broken ] && exit 1
[ "$1" = ci ] && mkdir -p node_modules && cp package-lock.json node_modules/.package-lock.json
mkdir -p dist/bundle
node -e 'import("./build/freshness.js").then(({ stamped }) => stamped(".", () => {}))'
`;

test.skipIf(process.platform === "win32")(
  "a checkout is installed and built when that is needed, and only then",
  async () => {
    const lock = (version: string): string =>
      JSON.stringify({ packages: { "": {}, "node_modules/a": { version } } });
    const cwd = writeProject({
      "package.json": '{ "type": "module" }',
      "package-lock.json": lock("1.0.0"),
      "src/a.ts": "",
      "src/b.ts": "",
    });
    for (const file of ["build/ready.js", "build/freshness.js", "bin/start.js"])
      cpSync(join(root, file), join(cwd, file));
    writeFileSync(join(cwd, "bin/npm"), NPM, { mode: 0o755 });
    async function ready(): Promise<string> {
      const env = { PATH: `${join(cwd, "bin")}:${process.env["PATH"]}` };
      const { code, stderr } = await execute(process.execPath, ["build/ready.js"], { cwd, env });
      return `${code} ${stderr.match(/^\w+/gm)?.join(" ") ?? "nothing"}`;
    }

    expect([await ready(), await ready()]).toEqual(["0 Installing", "0 nothing"]);
    writeFileSync(join(cwd, "src/a.ts"), "export {};");
    expect(await ready()).toBe("0 Building");
    writeFileSync(join(cwd, "package-lock.json"), lock("1.0.1"));
    expect(await ready()).toBe("0 Installing");
    rmSync(join(cwd, "src/b.ts"));
    writeFileSync(join(cwd, "broken"), "");
    expect([await ready(), await ready()]).toEqual(["2 Building", "2 Building"]);
  },
);
