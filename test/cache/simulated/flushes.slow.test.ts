import { expect, test } from "vitest";
import { plant } from "../../../scenarios/bugs/plant.ts";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import type { System } from "../../../sim/engine/contract/system.ts";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { abd } from "../../../src/policies/abd.ts";
import { quorum } from "../../../src/policies/quorum.ts";
import { createMembership } from "../../../src/replication/membership/membership.ts";
import { loadedScenario } from "../../support/scenario-files.ts";

const JUDGED = ["regular", "no-resurrection", "acknowledged-writes-survive"];
const SEEDS = 20;

test("the flushes scenario catches a node that stores an earlier in-flight write after a flush", async () => {
  const { planted, sound } = plant(quorum, {
    parts: {
      createMembership: (options) => Object.assign(createMembership(options), { isFlushed: () => false }),
    },
  });
  async function isBroken(system: System, seed: number): Promise<boolean> {
    const plan = drawPlan(loadedScenario("flushes"), {
      seed,
      policy: quorum.name,
      system,
      invariants: JUDGED,
    });
    const { violations } = await run(plan, {
      system,
      invariants: invariants.filter(({ name }) => JUDGED.includes(name)),
    });
    return violations.length > 0;
  }
  let seed = 1;
  while (seed <= SEEDS && !(await isBroken(planted, seed))) seed++;
  expect(seed).toBeLessThanOrEqual(SEEDS);
  expect(await isBroken(sound, seed)).toBe(false);
});

test("the resource limit check reports a node that hashes more bytes in one step than allowed", async () => {
  const system = plant(abd, {}).sound;
  const plan = drawPlan(loadedScenario("large-store"), {
    seed: 1,
    policy: abd.name,
    system,
    invariants: ["bounds"],
  });
  const { violations } = await run(
    { ...plan, thresholds: { ...plan.thresholds, bytesPerEvent: 1000 } },
    { system, invariants: invariants.filter(({ name }) => name === "bounds") },
  );
  expect(violations[0]?.summary).toContain("bytes hashed in one event");
});
