import { expect, it } from "vitest";
import { createControlledClock } from "@phyxius/clock";
import { Journal } from "@phyxius/journal";
import { heapAfterCollection } from "../../clock/test/heap.ts";

it("ten million appends to a journal with maxEntries 1,000 keep memory flat", () => {
  const journal = new Journal({
    clock: createControlledClock(),
    maxEntries: 1_000,
    overflow: "bounded:drop_oldest",
  });
  const appendALot = (count: number) => {
    for (let index = 0; index < count; index++) journal.append({ index });
  };
  appendALot(10_000);
  const before = heapAfterCollection();
  appendALot(10_000_000);
  const growth = heapAfterCollection() - before;
  expect(journal.size()).toBe(1_000);
  expect(journal.getLast()?.sequence).toBe(10_009_999);
  // Keeping them all would be more than a gigabyte.
  expect(growth).toBeLessThan(2_000_000);
});

it("clearing a journal frees the memory of its entries and of its buffer", () => {
  const journal = new Journal({ clock: createControlledClock() });
  journal.append("so that all is warm");
  const before = heapAfterCollection();
  for (let index = 0; index < 300_000; index++) journal.append({ index });
  expect(heapAfterCollection() - before).toBeGreaterThan(20_000_000);
  journal.clear();
  expect(heapAfterCollection() - before).toBeLessThan(1_000_000);
});
