import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { keepLines } from "../../../sim/services/nodejs/program/transform/keep-lines.ts";
import { compileTypeScript } from "../../../sim/services/nodejs/program/transform/typescript.ts";

const WRITTEN = `interface Gone {
  a: number
}
enum Colour { Red, Green } // é
const wide = { a: 1, b: 2, c: Colour.Green }
// a comment
const text = \`
  é \${wide.c}

\`
class Box {
  constructor(
    readonly size: number,
  ) {}
  /** doubled */
  twice() {
    const doubled = this.size * 2
    return doubled
  }
}

const result = text + new Box(2).twice();
result`;

test("compiled TypeScript keeps each statement on its source line, with the same behaviour", () => {
  const { code } = keepLines("/lines.ts", compileTypeScript("/lines.ts", WRITTEN));
  const declarations = (text: string): unknown[] =>
    text
      .trimEnd()
      .split("\n")
      .map((line) => /const \w+/.exec(line)?.[0]);
  expect(declarations(code)).toEqual(declarations(WRITTEN));
  expect(runInNewContext(code)).toBe("\n  é 1\n\n4");
});
