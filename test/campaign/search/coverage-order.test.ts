import { expect, test } from "vitest";
import { orderByCoverage } from "../../../sim/campaign/search/coverage-order.ts";

test("ordering by coverage puts an item that adds new features before a larger one that repeats covered features", () => {
  const order = orderByCoverage([
    { name: "first", features: ["get", "set", "crash"], cost: 1 },
    { name: "duplicate", features: ["get", "set", "crash"], cost: 1 },
    { name: "new", features: ["load", "pause"], cost: 1 },
  ]);
  expect(order).toEqual(["first", "new", "duplicate"]);
});

test("ordering by coverage ranks items by distinct features per unit of cost", () => {
  const order = orderByCoverage([
    { name: "expensive", features: ["get", "crash", "crash", "crash"], cost: 3 },
    { name: "cheap", features: ["set"], cost: 1 },
  ]);
  expect(order).toEqual(["cheap", "expensive"]);
});
