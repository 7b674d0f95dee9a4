import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { checkHistory } from "../../../sim/cli/entries/index.ts";
import { createCacheOf } from "../../../src/node/cache.ts";
import type { CacheSetup } from "../../../src/index.ts";
import { type NodeParts, PARTS } from "../../../src/node/parts.ts";
import type { Generations } from "../../../src/operations/generations.ts";
import { completeOptions } from "../../../src/node/setup.ts";
import { clearable, historyOf, readsOfCleared, steps, taggedIn } from "./clearing-histories.ts";

fc.configureGlobal({ seed: 20_261_219 });

/** A cluster whose nodes have another idea of generations. */
function withGenerations(change: (sound: Generations) => Generations) {
  const createGenerations: NodeParts["createGenerations"] = (...args) =>
    change(PARTS.createGenerations(...args));
  return {
    create: (setup: CacheSetup) => createCacheOf({ ...PARTS, createGenerations }, completeOptions(setup)),
  };
}

describe("clearing a namespace under random partitions and restarts", () => {
  test.each([
    {
      defect: "a node that remembers the generation that it was told first",
      change: (sound: Generations): Generations => {
        let first: ReturnType<Generations["now"]> | undefined;
        const now: Generations["now"] = (...args) => (first ??= sound.now(...args));
        return { ...sound, now, toCheck: now };
      },
    },
    {
      defect: "a clearing that is told to be over when it has begun",
      change: (sound: Generations): Generations => ({
        ...sound,
        async end(...args) {
          sound.end(...args).catch(() => {});
        },
      }),
    },
  ])("the history check detects the planted defect: $defect", async ({ change }) => {
    const wrong = new Set<string>();
    for (const given of fc.sample(steps, { seed: 1, numRuns: 100 })) {
      const operations = await historyOf(given, withGenerations(change));
      const { verdict } = checkHistory({ operations }, { model: clearable });
      if (verdict === "violation") wrong.add("namespace");
      const tagged = await historyOf(given, withGenerations(change), taggedIn);
      if (readsOfCleared(tagged).length > 0) wrong.add("tag");
      if (wrong.size === 2) break;
    }
    expect([...wrong].toSorted()).toEqual(["namespace", "tag"]);
  });
});
