import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { root } from "../support/cli.ts";

const { createDeclarationReader } = (await import(
  new URL("../../build/declaration-reader.js", import.meta.url).href
)) as { createDeclarationReader: (read: typeof textOf) => { exportsOf: (file: string) => string[] } };

const textOf = (file: string): string => readFileSync(join(root, file), "utf8");

const sourceOf = (declarations: string): string =>
  declarations
    .replace("dist/types/", "")
    .replace(/packages\/\w+\//, "$&src/")
    .replace(/\.d\.m?ts$/, ".ts");

test("each entry point exports the names in exports.yaml (list a removed name in the changelog)", () => {
  const { exports } = JSON.parse(textOf("package.json")) as { exports: Record<string, { types?: string }> };
  const { exportsOf } = createDeclarationReader(textOf);
  const exported = Object.entries(exports).flatMap(([path, { types }]) =>
    types === undefined ? [] : [[`cache-sim${path.slice(1)}`, exportsOf(sourceOf(types)).toSorted()]],
  );
  expect(Object.fromEntries(exported)).toEqual(parse(textOf("test/package/exports.yaml")));
});

test("the published types list the shipped scenarios, so that an editor can complete them", async () => {
  const { withScenarioNames } = (await import(new URL("../../build/types.js", import.meta.url).href)) as {
    withScenarioNames: (text: string) => string;
  };
  expect(withScenarioNames(textOf("sim/campaign/testing/scenario-of.ts"))).toMatch(
    /type ShippedScenarioName = "accepted-and-never-answered" \| .*"partition-heal" \| .*"zone-outage";/,
  );
});
