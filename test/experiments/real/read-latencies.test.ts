import { describe, expect, test } from "vitest";
import { readLatencies, type TableOptions } from "../../../sim/experiments/real/calibrate/read-latencies.ts";

function read(text: string, options: TableOptions = {}) {
  return readLatencies("t.csv", Buffer.from(text), options);
}

describe("a latency table file", () => {
  test.each([
    ["a column of delays", "Delay (us)\n300\n100\n200\n400\n"],
    ["values with units", "0.3 ms\n100us\n200 µs\n0.4ms\n"],
    ["decimal commas", "took [ms]\n0,3\n0,1\n0,2\n0,4\n"],
    ["round trips, which count half", "sent;rtt_ms\n1;0,6\n2;0,2\n3;0,4\n4;0,8\n"],
    [
      "a title, remarks and a row of units",
      "# Exported\nReport,\nsent,latency\nno,ms\n1,0.3\n2,0.1\n3,0.2\n4,0.4\n",
    ],
  ])("is parsed when it has %s", (_name, text) => {
    expect(read(text)).toEqual([
      [0, 0.1],
      [0.1, 0.1],
      [0.25, 0.1],
      [0.5, 0.2],
      [0.75, 0.3],
      [1, 0.4],
    ]);
  });

  test("that lists percentiles has its outermost values extended to 0% and 100%", () => {
    const points = [
      [0, 1.2],
      [0.5, 1.2],
      [0.99, 20],
      [1, 20],
    ];
    expect(read("percentile,latency\np50,1.2ms\np99,20ms\n")).toEqual(points);
    expect(read("percentile\tms\n99\t20\n50\t1.2\n")).toEqual(points);
    const many = "percentile,ms\np50,1\np999,2\np9999,3\np100,4\n";
    expect(read(many)).toEqual(read(many.replace("p999,", "p99.9,").replace("p9999", "p99.99")));
  });

  test.each([
    ["latency\n12\n", {}, 't.csv:2: cannot tell the unit of "12": add --unit us, ms or s'],
    ["ms\n1,250\n", {}, /t\.csv:2: "1,250" has a separator that could mark decimals or thousands/],
    ["latency ms\n1\nabout 3\n", {}, 't.csv:3: expected a delay, such as 1.5 or 350us, got "about 3"'],
    ["a ms,b ms\n1.5,2\n", {}, 't.csv: say which column has the delays: --column with one of "a ms", "b ms"'],
    ["a,b\n1.5,2\n", { column: "c" }, 't.csv: no column is called "c"; it has "a", "b"'],
    ["p,ms\n50,3.5\n99,2.5\n", {}, "t.csv: the delays of higher percentiles fall from 3.5 to 2.5 ms"],
    ["", {}, "t.csv: no delays in it"],
  ])("is rejected if ambiguous or invalid: %j", (text, options, problem) => {
    expect(() => read(text, options)).toThrow(problem);
  });
});
