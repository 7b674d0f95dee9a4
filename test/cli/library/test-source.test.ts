import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { scriptSection } from "../../../sim/campaign/report/html/script-section.ts";
import { testSourceAt } from "../../../sim/cli/library/test-source.ts";
import { emptyFolder } from "../../support/cli.ts";
import { defined } from "../../support/defined.ts";

const SOURCE = `test("another test", () => {});

test("keeps <b>prices</b>", async () => {
  const password = "hunter2-hunter2";

  await simulate({ nodes: 3 }, async (sim) => {
    await sim.node("n1").set("k", "</pre><script>");
  });
});

await simulate({
  nodes: 3,
}, async (sim) => {
  await sim.sleep(1);
});
await simulate(options, script);
`;

function sourceAt(line: number, runnerName?: string, stepLines: number[] = []) {
  const file = join(emptyFolder(), "a.test.mjs");
  writeFileSync(file, SOURCE.replaceAll("\n", "\r\n"));
  return defined(
    testSourceAt(
      { stack: `Error\n    at run (${file}:${line}:9)` },
      runnerName,
      stepLines.map((each) => `${file}:${each}`),
    ),
  );
}

test("the page of a script names its test and shows the test's source as text, without secrets", () => {
  const source = sourceAt(6);
  expect(source).toMatchObject({ name: "keeps <b>prices</b>", firstLine: 3, lines: { length: 7 } });
  const html = scriptSection([{ kind: "end", startUs: 0, what: "ends", source: "" }], { test: source }, []);
  expect(html).toContain("Test: keeps &lt;b&gt;prices&lt;/b&gt;");
  expect(html).toContain("&lt;/pre&gt;&lt;script&gt;");
  expect(html).not.toContain("hunter2");
  expect(sourceAt(6, "the runner's name").name).toBe("the runner's name");
});

test("a script outside a test is named by its line, and only its call is shown", () => {
  expect(sourceAt(11)).toMatchObject({ name: expect.stringMatching(/a.test.mjs:11$/), lines: { length: 5 } });
  expect(sourceAt(16).lines).toEqual(["await simulate(options, script);"]);
});

test("the lines around steps outside the script's call are shown once, without secrets", () => {
  const { excerpts } = sourceAt(16, undefined, [5, 6, 6]);
  expect(excerpts).toMatchObject([{ firstLine: 1, lines: { length: 10 } }]);
  expect(JSON.stringify(excerpts)).not.toContain("hunter2");
});
