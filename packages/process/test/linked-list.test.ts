import assert from "node:assert/strict";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { LinkedList, type Linked } from "../src/linked-list.ts";

class Item implements Linked<Item> {
  older: Item | undefined;
  newer: Item | undefined;
  isListed = false;
}

describe("a linked list", () => {
  it("matches an array model for any sequence of additions and removals", () => {
    fc.assert(
      fc.property(fc.array(fc.nat(20), { maxLength: 120 }), (choices) => {
        const list = new LinkedList<Item>();
        let model: Item[] = [];
        const all: Item[] = [];
        for (const choice of choices) {
          const known = all[choice];
          if (known === undefined || (!known.isListed && choice % 3 === 0)) {
            const item = known ?? new Item();
            if (known === undefined) all.push(item);
            list.add(item);
            model.push(item);
          } else {
            assert.equal(list.remove(known), model.includes(known));
            model = model.filter((item) => item !== known);
          }
          const items = list.items();
          assert.equal(items.length, model.length);
          assert.equal(
            items.every((item, index) => item === model[index]),
            true,
          );
          assert.equal(list.isEmpty, model.length === 0);
        }
      }),
      { seed: 11, numRuns: 300 },
    );
  });

  it("clears the neighbour links of a removed item", () => {
    const list = new LinkedList<Item>();
    const items = [new Item(), new Item(), new Item()];
    for (const item of items) list.add(item);
    list.remove(items[1]!);
    expect([items[1]!.older, items[1]!.newer, items[1]!.isListed]).toEqual([undefined, undefined, false]);
  });
});
