import { expect, test } from "vitest";
import { parseEdn } from "../../../../sim/engine/check/formats/parse-edn.ts";

test.each([
  ["1N", 1],
  ["-0", 0],
  ["1.10M", 1.1],
  ["1E+3M", 1000],
  ["1E-30M", 1e-30],
  ["1.0E21", 1e21],
  ["1.0E-7", 1e-7],
  ["1/3", "1/3"],
  ["-7/2", -3.5],
  ["2/6", "1/3"],
  ["##Inf", "##Inf"],
  ["##-Inf", "##-Inf"],
  ["##NaN", "##NaN"],
  ["1e999", "##Inf"],
  ["0xFF", 255],
  ["-0x1fN", -31],
  ["2r101", 5],
  ["36rZ", 35],
  ['#=(java.lang.Integer. "1")', 1],
  ["9007199254740991", 9007199254740991],
  ["9007199254740993", "9007199254740993N"],
  ["-9007199254740993N", "-9007199254740993N"],
  ["9007199254740993.0M", "9007199254740993N"],
  ["0.10000000000000000001M", "0.10000000000000000001M"],
])("the Clojure number %s is parsed as %s", (text, value) => {
  expect(parseEdn(`[${text} 0]`, 1)).toEqual([value, 0]);
});

test.each(["1/0", "2r2", "99r1", "1.2.3", "1E999999999M"])(
  "the EDN parser rejects the invalid number %s",
  (text) => {
    expect(() => parseEdn(text, 1)).toThrow("invalid EDN value");
  },
);
