import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { type Instrumented, withoutCounters } from "../../../sim/engine/instrument/counters.ts";
import { addCounters } from "../../../sim/services/nodejs/program/transform/counters.ts";

function counted(text: string) {
  const { code, points } = addCounters(text) as Instrumented;
  const counts = points.map(() => 0);
  const result: unknown = runInNewContext(`(() => {${code}\n})()`, { $mport: { counts } });
  const countsOf = (kind: string): number[] => counts.filter((_, at) => points[at]?.[0] === kind);
  return { code, result, countsOf };
}

test.each([
  "let a = 1\nlet b = a\n++b\nreturn b",
  "if (1) if (0) return 1; else return 2",
  "if (0) if (1) return 1\nreturn 3",
  "let n = 0; a: for (;n < 3;) for (;;) { n++; continue a } return n",
  "let n = 0; do n++; while (n < 3) return n",
  "function f() { 'use strict'\nreturn this } return f() === undefined",
  "const f = a => b => ({ a, b }), g = () => {}; return [f(1)(2).b, f.name, g.name].join()",
  "const f = () => /a/\nreturn (0?/b/:f()).source",
  "switch (1) { case 0: case 1:case 2: return f(); default: } function f() { return 5 }",
  "class A { static { A.n = 1 } x = 0 ? 1 : 2; get y() { return 3 } } return A.n + new A().x + new A().y",
  "const é = '😀'; if(é){}else;for(;0;);return`${é ? é : 0}`",
  "let a = 0\r\nif (!a) a = 1 // one\r\nelse a = 2\r\nreturn a",
  "const f = () => () => {}\n[1].map(f)\nreturn 1",
  "const f = 0 ? 1 : () => {}\n(f)()\nreturn 1",
])("coverage counters do not change the result of %j", (text) => {
  const { code, result } = counted(text);
  expect(result).toBe(runInNewContext(`(() => {${text}\n})()`));
  expect(withoutCounters(code)).toBe(text);
});

test("coverage instrumentation counts executed branches, functions and catch blocks", () => {
  const { countsOf } = counted(`function f(n) { if (n > 1) throw n }
    for (const n of [1, 2, 3]) try { f(n) } catch {}
    Promise.resolve().catch(() => {})`);
  expect(["branch", "function", "catch"].map(countsOf)).toEqual([
    [2, 1],
    [3, 0],
    [2, 0],
  ]);
});
