import { readFileSync } from "node:fs";
import { posix } from "node:path";
import { expect, test } from "vitest";
import { bugs } from "../../scenarios/bugs/index.ts";

const { files } = JSON.parse(readFileSync(new URL("../../package.json", import.meta.url), "utf8")) as {
  files: string[];
};

/** Understands the forms that the manifest uses: a file, a folder, and `folder/*.ending`. */
const isPublished = (path: string): boolean =>
  files.some(
    (entry) =>
      `${path}/`.startsWith(`${entry}/`) || entry === `${posix.dirname(path)}/*${posix.extname(path)}`,
  );

test("the package contains the scenario of each seeded bug, which cache-sim bugs reads", () => {
  const paths = new Set(bugs.map(({ scenario }) => `scenarios/${scenario}.yaml`));
  expect(paths).toContain("scenarios/bugs/cut-off.yaml");
  expect([...paths].filter((path) => !isPublished(path))).toEqual([]);
});
