import { expect, test, vi } from "vitest";
import { cacheSystem } from "../../../../sim/cache/cache.ts";
import { collectBehaviour } from "../../../../sim/engine/run/collect.ts";

test("the cache's own kinds of messages are not added to a policy's total", () => {
  const ownKinds = new Map(
    ["load-turn", "load-over", "question", "barrier", "vote"].map((kind) => [kind, 1]),
  );
  const behaviour = { happened: vi.fn<() => void>(), counted() {}, result() {} };
  const world = { hooks: { hits: [], taken: [], sprung: [] }, network: { kinds: new Map(), ownKinds } };
  collectBehaviour({ system: cacheSystem, world, observed: { behaviour } } as never);
  expect(behaviour.happened.mock.calls).toEqual([["with-fault//node sends vote"]]);
});
