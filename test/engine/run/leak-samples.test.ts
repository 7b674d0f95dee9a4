import { expect, test } from "vitest";
import { LeakSamples } from "../../../sim/engine/run/leak-samples.ts";

const node = (timers: number, requests: number) => ({
  leftovers: () => [
    { name: "timers", level: timers, max: 5 },
    { name: "requests", level: requests, max: 0 },
  ],
});

test("of several looks at a machine, the lowest level of each thing counts", () => {
  const looks = new LeakSamples();
  looks.look("n1", node(7, 0));
  looks.look("n1", node(3, 2));
  looks.look("n1", undefined);
  looks.look("n2", node(1, 1));
  looks.look("n3", {});
  expect(looks.of("n1")).toEqual(node(3, 0).leftovers());
  expect(looks.of("n2")).toEqual(node(1, 1).leftovers());
  expect(looks.of("n3")).toBeUndefined();
});
