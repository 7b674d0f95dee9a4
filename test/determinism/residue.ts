/** Tests that a run leaves nothing behind in its thread. */
import { describe, expect, test } from "vitest";
import { knownInvariants as invariants } from "../../sim/cache/invariants/index.ts";
import { AbortedError, RunawayError } from "../../sim/engine/kernel/kernel.ts";
import { NondeterminismError } from "../../sim/engine/kernel/tripwire.ts";
import type { Plan } from "../../sim/engine/contract/plan.ts";
import { learnSteps } from "../../sim/engine/run/learn-steps.ts";
import type { RunStatistics } from "../../sim/engine/run/outcome.ts";
import { run } from "../../sim/engine/run/run.ts";
import type { RunOptions } from "../../sim/engine/run/run-options.ts";
import type { System } from "../../sim/engine/contract/system.ts";
import { type Registry, optionsFor, planOf } from "../../sim/engine/registry/registry.ts";
import { cacheSystem } from "../../sim/cache/cache.ts";
import { replay } from "../../sim/engine/trace/replay.ts";
import { withFuzzers } from "../fuzz/system.ts";
import { loadedScenario, type Pair } from "../support/scenario-files.ts";

const cache = withFuzzers(cacheSystem);
const registry: Registry = { systems: [cache], invariants };

const optionsOf = (plan: Plan): RunOptions => optionsFor(registry, plan);

function planFor({ scenario, policy }: Pair): Promise<Plan> {
  const plan = planOf(registry, { scenario: loadedScenario(scenario), policy }, 3);
  return learnSteps(plan, optionsOf(plan));
}

const hashOf = async (plan: Plan): Promise<string> => (await replay(plan, optionsOf(plan))).traceHash;

/** The cache, on machines that do something else as well. */
function busyCache(everyMs: number, act: () => void, count = 1): System {
  return {
    ...cache,
    boot(env, plan) {
      for (let index = 0; index < count; index++) env.clock.interval(everyMs as never, act);
      return cache.boot(env, plan);
    },
  };
}

/** The same run, but cut off in the middle of everything. */
const cutOff: Readonly<Record<string, (plan: Plan, whole: RunStatistics) => Promise<unknown>>> = {
  byAnError(plan, { eventCount }) {
    const eventsMax = Math.min(50, Math.floor(eventCount / 2));
    return expect(run(plan, { ...optionsOf(plan), eventsMax })).rejects.toThrow(RunawayError);
  },
  byTouchingTheRealWorld(plan, { virtualMs }) {
    const system = busyCache(Math.floor(virtualMs / 4), () => void Math.random());
    return expect(run(plan, { ...optionsOf(plan), system })).rejects.toThrow(NondeterminismError);
  },
  byWhoeverWaitsForIt(plan) {
    // With enough events for a yield to the event loop, where it is asked, even in a run of a second.
    const system = busyCache(1, () => {}, 20);
    const options = { ...optionsOf(plan), system, isAborted: () => true };
    return expect(run(plan, options)).rejects.toThrow(AbortedError);
  },
};

export function testResidue(pairs: readonly Pair[]): void {
  // A run has the same hash whatever ran before it in the same thread, and however that ended.
  describe.each(pairs)("a run of $scenario under $policy", (pair) => {
    test("has the same trace hash before and after other runs, including aborted ones", async () => {
      const plan = await planFor(pair);
      const neighbour = await planFor(pairs.at(pairs.indexOf(pair) - 1) as Pair);
      const before = await hashOf(plan);
      // A run with terms ends long before the time that its plan allows.
      const { statistics } = await run(neighbour, optionsOf(neighbour));
      for (const cut of Object.values(cutOff)) await cut(neighbour, statistics);
      expect(await hashOf(plan)).toBe(before);
    });
  });
}
