import { describe, expect, test } from "vitest";
import { createCapture } from "../../../sim/services/nodejs/assertions/antithesis.ts";
import { findDeclarations } from "../../../sim/engine/files/find-assertions.ts";
import { Reporter } from "../../../sim/engine/run/assertions/reporter.ts";
import { ReportCollector } from "../../../sim/engine/run/report-collector.ts";

function listening() {
  const notes: unknown[] = [];
  return {
    notes,
    reporter: new Reporter(({ data }) => void notes.push(data)),
  };
}

test.each([
  `import { reachable as r } from "cache-sim/assert"; () => r("x")`,
  'import * as a from "cache-sim/assert"; a.reachable(`x`); a.reachable(`${y}`); b.reachable("y")',
  `const { reachable: r, unreachable } = require("cache-sim/assert"); r("x"); unreachable("y"); return`,
  `const a = __importStar(require("cache-sim/assert")); (0, a.reachable)("x")`,
  `const { reachable } = await import("cache-sim/assert"); reachable("x") // reachable("y")`,
])("finds the assertion in %s", (source) => {
  expect(findDeclarations(source)).toEqual([["reachable", "x"]]);
});

test("an assertion with swapped arguments, a function or a promise fails, as does a circular fact", () => {
  const { notes, reporter } = listening();
  reporter.assert("always", "swapped", false, undefined, listening);
  reporter.assert("always", () => false, "lazy", undefined, listening);
  reporter.assert("sometimes", Promise.resolve(false), "late", undefined, listening);
  const circle: unknown[] = [];
  circle.push(circle);
  reporter.fact("circle", circle, listening);
  expect(notes).toMatchObject(Array.from({ length: 4 }, () => ({ status: "failed" })));
});

test("fact() copies its value, including the contents of maps and sets", () => {
  const { notes, reporter } = listening();
  const votes = new Map([["a", new Set([1n])]]);
  reporter.fact("votes", votes, listening);
  votes.clear();
  expect(notes).toEqual([{ name: "votes", value: [["a", ["1"]]] }]);
});

test("reading the logs throws once they exceed 100 MB", () => {
  const collector = new ReportCollector();
  const note = { type: "stdout", operation: null, edge: null, data: { text: "x".repeat(1e6) } };
  for (let atUs = 0; atUs < 100; atUs++) collector.note({ machine: "a", incarnation: 1, atUs }, note);
  const { logs } = collector.result();
  expect(() => logs.length).toThrow("exceed 100 MB");
});

describe("parsing of Antithesis SDK output", () => {
  function read(text: string): unknown[] {
    const { notes, reporter } = listening();
    const capture = createCapture(reporter);
    for (const byte of Buffer.from(text)) capture(Uint8Array.of(byte));
    return notes;
  }

  test.each([
    ["always", true, false, false, "always", "declared"],
    ["always", true, true, true, "always", "passed"],
    ["always", false, true, false, "always", "failed"],
    ["always", false, false, false, null, null],
    ["sometimes", true, true, false, "sometimes", "declared"],
    ["sometimes", true, true, true, "sometimes", "passed"],
    ["reachability", true, false, false, "reachable", "declared"],
    ["reachability", true, true, true, "reachable", "passed"],
    ["reachability", false, false, false, null, null],
    ["reachability", false, true, false, "unreachable", "failed"],
  ])(
    "maps type %s, must_hit %s, hit %s, condition %s to the matching assertion status",
    (assert_type, must_hit, hit, condition, kind, status) => {
      const line = { antithesis_assert: { assert_type, must_hit, hit, condition, message: "é", id: "é" } };
      expect(read(`{"antithesis_setup":{"status":"complete"}}\n${JSON.stringify(line)}`)).toEqual(
        kind === null ? [] : [{ kind, status, message: "é" }],
      );
    },
  );

  test.each(["{\n", '{"antithesis_assert":{"hit":"yes"}}\n'])(
    "the malformed line %j fails the run",
    (text) => {
      expect(read(text)).toMatchObject([
        { status: "failed", message: expect.stringContaining("cannot be read") },
      ]);
    },
  );
});
