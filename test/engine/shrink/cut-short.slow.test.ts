import { expect, test } from "vitest";
import { systems } from "../../../sim/cache/index.ts";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { optionsFor, planOf, type Registry } from "../../../sim/engine/registry/registry.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { choicesOf, withChoices } from "../../../sim/engine/shrink/milder-choices.ts";
import { shrink } from "../../../sim/engine/shrink/shrink.ts";
import { loadedScenario } from "../../support/scenario-files.ts";

const registry: Registry = { systems, invariants };

test.each([true, false])(
  "a partly shrunk plan keeps no unused fixed random choices (determinism check: %s)",
  async (checksDeterminism) => {
    const drawn = planOf(registry, { scenario: loadedScenario("calm"), policy: "naive" }, 1);
    const given = withChoices(drawn, await choicesOf(drawn, registry));
    const shrunk = await shrink(given, { registry, candidatesMax: 8, checksDeterminism });
    if (shrunk.kind !== "shrunk") throw new Error(shrunk.kind);
    expect(shrunk.ended).toBe("candidates");
    expect(shrunk.plan.operations.length).toBeLessThan(given.operations.length);
    const { choices, violations } = await run(shrunk.plan, optionsFor(registry, shrunk.plan));
    expect(choices.notApplied).toHaveLength(0);
    expect(choices.appliedCount).toBeGreaterThan(0);
    expect(violations).toContainEqual(shrunk.violation);
  },
);
