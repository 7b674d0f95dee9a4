import { beforeEach, describe, expect, test } from "vitest";
import type { TraceEvent } from "../../../sim/engine/kernel/trace-sink.ts";
import type { Invariant } from "../../../sim/engine/contract/invariant.ts";
import { run } from "../../../sim/engine/run/run.ts";
import type { System } from "../../../sim/engine/contract/system.ts";
import { time } from "../../../sim/engine/text/time-text.ts";
import type { MachineEnv } from "../../../sim/engine/world/machines/machine-env.ts";
import { recordTwice, runTwice } from "../../../sim/engine/trace/determinism.ts";
import { replay } from "../../../sim/engine/trace/replay.ts";
import { leaks, leakySystem, PLANTED } from "../../support/leaky-systems.ts";
import { toyPlan } from "../../support/toy-plan.ts";
import { toySystem } from "../../support/toy-system.ts";
import { defined } from "../../support/defined.ts";

const invariants = [] as const;

describe("two runs of a deterministic system", () => {
  test("have the same digest with and without tracing", async () => {
    const { mismatch, first, second } = await runTwice(toyPlan(), { system: toySystem, invariants });
    expect(mismatch).toBeNull();
    const alone = await run(toyPlan(), { system: toySystem, invariants });
    expect(first.outcome?.digest).toBe(alone.digest);
    expect(second.outcome?.digest).toBe(alone.digest);
  });

  test("are the same event by event", async () => {
    const twice = await recordTwice(toyPlan(), { system: toySystem, invariants });
    const { events, traceHash } = await replay(toyPlan(), { system: toySystem, invariants });
    expect(twice).toEqual({ eventCount: events.length, traceHash, mismatch: null });
  });

  test("are the same when both end with the same error", async () => {
    const options = { system: toySystem, invariants, eventsMax: 100 };
    const { first, mismatch } = await runTwice(toyPlan(), options);
    expect(first.error?.name).toBe("RunawayError");
    expect(mismatch).toBeNull();
    expect((await recordTwice(toyPlan(), options)).mismatch).toBeNull();
  });
});

describe("the determinism check", () => {
  test("passes a system that logs a BigInt", async () => {
    const system: System = {
      ...toySystem,
      boot(env, plan) {
        env.journal({ type: "big", operation: null, edge: null, data: { size: 1n } });
        return toySystem.boot(env, plan);
      },
    };
    expect((await runTwice(toyPlan(), { system, invariants })).mismatch).toBeNull();
  });

  test("reports a system whose behaviour changes when it is traced", async () => {
    let looks = 0;
    const system: System = {
      ...toySystem,
      boot(env, plan) {
        looks = 0;
        env.clock.interval(90 as never, () => void env.clock.sleep((1 + (looks % 7)) as never));
        return toySystem.boot(env, plan);
      },
      describeFrame: () => looks++,
    };
    const { mismatch } = await runTwice(toyPlan(), { system, invariants });
    expect(mismatch?.divergence).toBeNull();
    expect(mismatch?.summary).toMatch(/digests .*; tracing changes the run/);
  });

  test("reports an invariant whose result differs between identical runs", async () => {
    let checks = 0;
    const moody: Invariant = {
      name: "moody",
      summary: "Is broken every other time.",
      check: () =>
        checks++ % 2 === 0
          ? []
          : [{ invariant: "moody", key: null, summary: "So it is.", operations: [], notes: [] }],
    };
    const { mismatch } = await runTwice(toyPlan(), { system: toySystem, invariants: [moody] });
    expect(mismatch?.divergence).toBeNull();
    expect(mismatch?.summary).toMatch(/behaved identically, but clients or checks got different results/);
  });

  test("reports a system that throws only in the second run", async () => {
    let ends = 0;
    const system: System = {
      ...toySystem,
      boot: (env, plan) => ({
        ...toySystem.boot(env, plan),
        replicas() {
          const isEnd = env.id === "n1" && env.clock.now().monoMs >= plan.phases.endMs;
          if (isEnd && ends++ > 0) throw new Error("no more");
          return [];
        },
      }),
    };
    const { mismatch } = await runTwice(toyPlan(), { system, invariants });
    expect(mismatch?.summary).toMatch(/the first came to its end, the second ended with Error: no more/);
  });
});

describe("nondeterminism that affects only what a machine sends or writes", () => {
  /** The toy system, on machines that do something else every 90 ms that leaves no event of its own. */
  function doing(act: (env: MachineEnv, runs: number) => void): System {
    let runs = 0;
    return {
      ...toySystem,
      boot(env, plan) {
        if (env.id === "n1") runs++;
        const run = runs;
        if (env.id === "n2") env.clock.interval(90 as never, () => act(env, run));
        return toySystem.boot(env, plan);
      },
    };
  }
  const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

  const acts: Readonly<Record<string, (env: MachineEnv, runs: number) => void>> = {
    append: ({ disk }, runs) => void disk.append(bytes(`run ${runs % 10}`)),
    replacement: ({ disk }, runs) => void disk.replace([bytes("run "), bytes(`${runs % 10}`)]),
    crashpoint: ({ hooks }, runs) => hooks.crashpoint(`in run ${runs}`),
    detour: ({ hooks }, runs) => void hooks.maybe(`in run ${runs}`),
  };

  test.each(Object.entries(acts))("is located at the %s where it first appears", async (kind, act) => {
    for (const compare of [runTwice, recordTwice]) {
      const { mismatch } = await compare(toyPlan(), { system: doing(act), invariants });
      expect(mismatch?.summary).toMatch(/machines sent or wrote something else: .* at 90\.000 ms on n2$/);
      const { first, second } = mismatch?.divergence ?? {};
      expect(first).toMatchObject({ kind, machine: "n2", timeUs: 90_000 });
      expect(second).toMatchObject({ kind, machine: "n2", timeUs: 90_000 });
      expect(defined(first).data).not.toEqual(defined(second).data);
    }
  });

  test.each(Object.entries(acts))("is not reported if the %s is the same in both runs", async (_, act) => {
    for (const compare of [runTwice, recordTwice]) {
      const system = doing((env) => act(env, 1));
      expect((await compare(toyPlan(), { system, invariants })).mismatch).toBeNull();
    }
  });
});

describe.each(leaks)("planted nondeterminism: $what", (leak) => {
  let system: System;
  beforeEach(() => {
    system = leakySystem(leak);
  });

  test("does not make a single run throw", async () => {
    await expect(run(toyPlan(), { system, invariants })).resolves.toBeDefined();
  });

  test.each([runTwice, recordTwice])(
    "is traced by %o to the event at which it was injected",
    async (compare) => {
      const { mismatch } = await compare(toyPlan(), { system, invariants });
      const divergence = mismatch?.divergence;
      if (divergence === null || divergence === undefined) throw new Error(`not found: ${mismatch?.summary}`);
      const { first, second: other, commonCount, before } = divergence;
      const planted = [first, other].filter((event) => isPlanted(event));
      // Where the message is late, something else may come first.
      expect(planted.length).toBeGreaterThanOrEqual(leak.delayMs === undefined ? 2 : 1);
      expect(first).not.toEqual(other);
      expect(before.map(({ index }) => index)).toEqual(
        [5, 4, 3, 2, 1].map((distance) => commonCount - distance),
      );
      const where = `differ from event #${commonCount} on, at ${time((first as TraceEvent).timeUs)} on n`;
      expect(mismatch?.summary).toContain(where);
    },
  );
});

function isPlanted(event: TraceEvent | null): boolean {
  const { operation, machine } = PLANTED;
  return event?.kind === "net.send" && event.machine === machine && event.activity === operation;
}
