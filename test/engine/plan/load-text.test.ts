import { describe, expect, test } from "vitest";
import { renderProblem } from "../../../sim/engine/plan/load/load-problem.ts";
import { readText } from "../../../sim/engine/plan/load/load-text.ts";

const kind = { what: "a file", bytesMax: 1_048_576, hint: "write one" };

/** What a text says, or its one problem. */
function read(text: string): unknown {
  const found = readText(text, "f", kind);
  return "source" in found ? found.source.value : found.problems.map(renderProblem).join();
}

describe("reading hand-edited or pasted YAML and JSON", () => {
  test.each([
    ["with the fence of a chat", "```yaml\nname: x\nkeys: [1, 2]\n```\n"],
    ["with a fence around JSON", '\n```json\n{ "name": "x", "keys": [1, 2] }\n```'],
    ["with comments in JSON", '// mine\n{ "name": "x", /* all */ "keys": [1, 2] } // end'],
    ["with comments and a last comma", '{\n  "name": "x", // mine\n  "keys": [1, 2,],\n}'],
    ["with spaces that do not break, as on web pages", "name:\u00A0x\nkeys:\u00A0[1,\u00A02]\n"],
    ["with a byte-order mark and old line ends", "\uFEFFname: x\rkeys: [1, 2]\r"],
  ])("parses a file %s", (_, text) => {
    expect(read(text)).toEqual({ name: "x", keys: [1, 2] });
  });

  test("leaves comment markers and curly quotes inside strings unchanged", () => {
    expect(read('{ "a": "http://x//y /* z */", // c\n "b": "“q”\u00A0r" }')).toEqual({
      a: "http://x//y /* z */",
      b: "“q”\u00A0r",
    });
    expect(read("{ a: //server/x, b: it’s }")).toEqual({ a: "//server/x", b: "it’s" });
  });

  test("reports errors with their line in the original text", () => {
    expect(read("```yaml\nname: x\nname: y\n```")).toBe("f:3:1 name: is given twice: keep one");
    expect(read('// mine\n{ "a": 1,\n  “b”: 2 }')).toBe('f:3:3: a curly quote (“): write straight ones (")');
  });
});
