import { expect, test } from "vitest";
import { systems } from "../../../sim/cache/index.ts";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { optionsFor } from "../../../sim/engine/registry/registry.ts";
import { readRegression } from "../../../sim/engine/regressions/regressions.ts";
import { run } from "../../../sim/engine/run/run.ts";

test("a linearizability violation is excused as memory-lost if the cluster discarded a slow machine's data", async () => {
  const registry = { systems, invariants };
  const loaded = readRegression("scenarios/regressions/a-slow-machine-is-declared-over.json", registry);
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  const { violations } = await run(loaded.value, optionsFor(registry, loaded.value));
  expect(violations).toMatchObject([{ invariant: "linearizable", endedBy: "memory-lost" }]);
});
