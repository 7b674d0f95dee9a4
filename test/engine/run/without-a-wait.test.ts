import { afterEach, expect, test, vi } from "vitest";
import { run } from "../../../sim/engine/run/run.ts";
import type { System } from "../../../sim/engine/contract/system.ts";
import { toyPlan } from "../../support/toy-plan.ts";
import { toySystem } from "../../support/toy-system.ts";

/** The toy, which does something besides whenever it is asked. */
function toyThat(work: (clock: Parameters<System["boot"]>[0]["clock"]) => Promise<void>): System {
  return {
    ...toySystem,
    boot(env, plan) {
      const node = toySystem.boot(env, plan);
      return {
        ...node,
        async perform(request) {
          await work(env.clock);
          return node.perform(request);
        },
      };
    },
  };
}

test("an endless loop of zero-length sleeps fails the run with its source location", async () => {
  const system = toyThat(async (clock) => {
    for (;;) await clock.sleep(0 as never).catch(() => {});
  });
  await expect(run(toyPlan(), { system, invariants: [] })).rejects.toThrow(
    /^virtual time stands still at .*without-a-wait\.test\.ts:\d+:\d+ goes on again and again/,
  );
});

test("5,000 zero-length sleeps do not fail the run", async () => {
  const system = toyThat(async (clock) => {
    for (let count = 0; count < 5000; count++) await clock.sleep(0 as never);
  });
  await expect(run(toyPlan(), { system, invariants: [] })).resolves.toMatchObject({ violations: [] });
});

afterEach(() => void vi.useRealTimers());

test("a run completes under vitest's fake timers, and again after they are removed", async () => {
  vi.useFakeTimers();
  await run(toyPlan(), { system: toySystem, invariants: [] });
  vi.useRealTimers();
  await run(toyPlan(), { system: toySystem, invariants: [] });
});
