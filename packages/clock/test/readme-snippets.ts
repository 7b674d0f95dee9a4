import { readFileSync } from "node:fs";
import { expect, it } from "vitest";

const SNIPPET = /^( *)\/\/ README\n([\s\S]*?)\n *\/\/ end$/gm;

/**
 * Checks that the code between `// README` and `// end` in a test also appears in its package's README, apart
 * from indentation. This ensures that the README's examples work.
 */
function expectSnippetsInReadme(testFileUrl: string): void {
  const test = readFileSync(new URL(testFileUrl), "utf8");
  const readme = readFileSync(new URL("../README.md", testFileUrl), "utf8");
  const snippets = [...test.matchAll(SNIPPET)].map(([, indentation = "", text = ""]) =>
    text.replaceAll(new RegExp(`^${indentation}`, "gm"), ""),
  );
  expect(snippets.length).toBeGreaterThan(0);
  for (const snippet of snippets) expect(readme).toContain(snippet);
}

/**
 * Checks that the "Exports" section of a README lists exactly the names that the package exports from
 * `index.ts` and its other entry points.
 */
function expectExportsInReadme(testFileUrl: string): void {
  const read = (path: string) => readFileSync(new URL(path, testFileUrl), "utf8");
  const lists = [...read("../src/index.ts").matchAll(/export (?:type )?\{([^}]*)\}/g)].map(
    ([, list = ""]) => list,
  );
  const names = lists.flatMap((list) => list.split(",").map((name) => name.replace("type ", "").trim()));
  const { name, exports } = JSON.parse(read("../package.json")) as { name: string; exports: object };
  const entryPoints = Object.keys(exports).map((path) => name + path.slice(1));

  const [, section = ""] = /^## Exports\n([\s\S]*?)(?=^## |(?![\s\S]))/m.exec(read("../README.md")) ?? [];
  const listed = [...section.matchAll(/`([^`]+)`/g)].map(([, text]) => text);
  const exported = [...names, ...entryPoints].filter((each) => each !== "");
  expect(new Set(listed)).toEqual(new Set(exported));
  expect(listed).toHaveLength(exported.length);
}

export function testReadme(testUrl: string): void {
  it("the README contains the code snippets of this test file", () => expectSnippetsInReadme(testUrl));
  it("the README names all exports", () => expectExportsInReadme(testUrl));
}
