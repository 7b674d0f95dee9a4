/** Tests the names of the random choices of a run. */
import { expect, test } from "vitest";
import { knownInvariants as invariants } from "../../sim/cache/invariants/index.ts";
import { optionsFor, planOf } from "../../sim/engine/registry/registry.ts";
import { learnSteps } from "../../sim/engine/run/learn-steps.ts";
import { cacheSystem } from "../../sim/cache/cache.ts";
import { withFuzzers } from "../fuzz/system.ts";
import { recordedChoices } from "../support/recorded-choices.ts";
import { loadedScenario, type Pair } from "../support/scenario-files.ts";

/** The disk of `foreign-disk` comes from a cluster that formed by discovery, which `naive` cannot do. */
const canRun = ({ scenario, policy }: Pair): boolean =>
  policy !== "naive" || loadedScenario(scenario).faults.every(({ kind }) => kind !== "foreign-disk");

export function testChoiceNames(pairs: readonly Pair[]): void {
  test.each(pairs.filter(canRun))(
    "every random choice of a cache run has a unique name ($scenario, $policy)",
    async ({ scenario, policy }) => {
      const system = withFuzzers(cacheSystem);
      const registry = { systems: [system], invariants };
      const choicesOf = async (seed: number) => {
        const drawn = planOf(registry, { scenario: loadedScenario(scenario), policy }, seed);
        return recordedChoices(await learnSteps(drawn, optionsFor(registry, drawn)), system);
      };
      const isAlone = loadedScenario(scenario).cluster.machines.length === 1;
      // Most are about messages. A machine that is alone sends none, and a policy without promises refuses
      // much of what sends some.
      const fewest = isAlone ? -1 : policy === "naive" ? 10 : 100;
      let choices = await choicesOf(1);
      // A case that needs a leader ends at once under a policy that has none.
      for (let seed = 2; seed <= 5 && choices.size <= fewest; seed++) choices = await choicesOf(seed);
      expect(choices.size).toBeGreaterThan(fewest);
      for (const { quantile } of choices.values()) {
        expect(quantile).toBeGreaterThanOrEqual(0);
        expect(quantile).toBeLessThan(1);
      }
    },
  );
}
