import { describe, expect, test } from "vitest";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { knownNames } from "../../../sim/cli/known.ts";
import type { Chooser } from "../../../sim/engine/kernel/choices.ts";
import { NondeterminismError } from "../../../sim/engine/kernel/tripwire.ts";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { loadPlan } from "../../../sim/engine/plan/load/load-plan.ts";
import { loadScenario } from "../../../sim/engine/plan/load/load-scenario.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { run } from "../../../sim/engine/run/run.ts";
import type { System } from "../../../sim/engine/contract/system.ts";
import type { SystemNode } from "../../../sim/engine/contract/system-node.ts";
import { tallyOutcome } from "../../../sim/campaign/search/tally.ts";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import { createRecording } from "../../../sim/engine/trace/recording.ts";
import { replay } from "../../../sim/engine/trace/replay.ts";
import type { MachineEnv } from "../../../sim/engine/world/machines/machine-env.ts";
import { toyPlan } from "../../support/toy-plan.ts";
import { toySystem } from "../../support/toy-system.ts";
import { plainCache } from "../../support/plain-cache.ts";

const options = { system: toySystem, invariants: [] };

/** The toy system, but what a node does with a request is up to the test. */
function systemThat(perform: (env: MachineEnv) => SystemNode["perform"]): System {
  return { ...toySystem, boot: (env) => ({ perform: perform(env), replicas: () => [] }) };
}

const answer = { result: "ok", value: null, error: null } as const;

function oneOperation(changes: Partial<Plan> = {}): Plan {
  return toyPlan({
    operations: [{ id: "c2#1", client: "c2", atMs: 10, f: "get", key: "k" }],
    ...changes,
  });
}

describe("a run", () => {
  test("completes every operation of a plan without faults", async () => {
    const outcome = await run(toyPlan(), options);
    expect(outcome.statistics.operations).toEqual({ total: 60, ok: 60, fail: 0, indeterminate: 0 });
    expect(outcome.statistics.virtualMs).toBe(1000);
    expect(outcome.record.rejections).toEqual([]);
  });

  test("is a pure function of its plan, with and without tracing", async () => {
    const first = await run(toyPlan(), options);
    const trace = createRecording();
    const second = await run(toyPlan(), { ...options, trace });
    expect(second.digest).toBe(first.digest);
    expect(second.record.history).toEqual(first.record.history);
    expect(trace.events.length).toBeGreaterThan(200);
    expect((await run(toyPlan({ seed: 2 }), options)).digest).not.toBe(first.digest);
  });

  test("is not affected by an earlier or a concurrent run", async () => {
    const faults: Plan["faults"] = [{ kind: "crash", startMs: 100, endMs: 300, machine: "n1" }];
    const alone = await replay(toyPlan(), options);
    await run(toyPlan({ seed: 9, faults }), options);
    const after = await replay(toyPlan(), options);
    const [besides] = await Promise.all([replay(toyPlan(), options), replay(toyPlan({ faults }), options)]);
    expect(after.traceHash).toBe(alone.traceHash);
    expect(besides.traceHash).toBe(alone.traceHash);
  });

  test("gives every event the event that caused it", async () => {
    const { events } = await replay(oneOperation(), options);
    const story = ["client.return"];
    let index = events.find(({ kind }) => kind === "client.return")?.cause ?? -1;
    while (index >= 0) {
      const event = events[index];
      story.unshift(event?.kind ?? "?");
      index = event?.cause ?? -1;
    }
    expect(story).toEqual([
      "client.call",
      "net.send",
      "net.deliver",
      "net.send",
      "net.deliver",
      "client.return",
    ]);
  });
});

test("ends a fault whose start and end times are equal", async () => {
  const instants = Array.from({ length: 20 }, (_, i) => 100 + i * 20);
  const faults = instants.flatMap((at): Plan["faults"] => [
    { kind: "crash", startMs: at, endMs: at, machine: "n3" },
    { kind: "pause", startMs: at, endMs: at, machine: "n2" },
  ]);
  const { record } = await run(toyPlan({ faults }), options);
  expect(record.machines.map(({ isUp, incarnation }) => [isUp, incarnation])).toEqual([
    [true, 1],
    [true, 1],
    [true, 21],
  ]);
  expect(record.ownTimeUs("n2", 0, 1_000_000)).toBe(1_000_000);
});

describe("random choices that a test plan fixes by hand", () => {
  const given = {
    "net/n2>n1/delay c2#1 0": 0.5,
    "net/n1>n2/delay c2#1 0": 0.999,
    "net/n2>n1/dealy c2#1 0": 0.5,
    "net/n1>n2/delay c2#1 1": 0.5,
  };

  test("are listed in notApplied if the run never makes them", async () => {
    const { choices } = await run(oneOperation({ choices: given }), options);
    expect(choices).toEqual({
      appliedCount: 2,
      notApplied: ["net/n2>n1/dealy c2#1 0", "net/n1>n2/delay c2#1 1"],
    });
  });

  test("are reported as none applied and none unused if the plan sets none", async () => {
    expect((await run(oneOperation(), options)).choices).toEqual({ appliedCount: 0, notApplied: [] });
  });

  test("are returned by the default random source that is passed to a custom chooser", async () => {
    const asked: number[] = [];
    const chooser = (usual: Chooser): Chooser => ({
      quantile(site, cause, ordinal) {
        asked.push(usual.quantile(site, cause, ordinal));
        return 0;
      },
    });
    const { record } = await run(oneOperation({ choices: given }), { ...options, chooser });
    expect(asked).toContain(0.999);
    // Always the mildest: the lognormal delay at its least.
    expect(record.history[0]?.returnUs).toBeLessThan(11_000);
  });
});

describe("simulated clients", () => {
  test("give up after the deadline plus a grace period, and ignore the late response", async () => {
    const slow = systemThat((env) => async () => {
      await env.clock.sleep(700 as never);
      return answer;
    });
    const { record } = await run(oneOperation(), { ...options, system: slow });
    expect(record.history).toMatchObject([
      { id: "c2#1", result: "indeterminate", error: "deadline", callUs: 10_000, returnUs: 560_000 },
    ]);
  });

  test("get an indeterminate result at the moment their machine crashes", async () => {
    const never = systemThat(() => () => new Promise(() => {}));
    const faults: Plan["faults"] = [{ kind: "crash", startMs: 100, endMs: 300, machine: "n2" }];
    const { record } = await run(oneOperation({ faults }), { ...options, system: never });
    expect(record.history).toMatchObject([{ result: "indeterminate", error: "crashed", returnUs: 100_000 }]);
    expect(record.crashedAtUs).toEqual(new Map([["n2@1", 100_000]]));
  });

  test("go to the next machine that is up", async () => {
    const faults: Plan["faults"] = [
      { kind: "crash", startMs: 5, endMs: 300, machine: "n2" },
      { kind: "crash", startMs: 5, endMs: 300, machine: "n3" },
    ];
    const { record } = await run(oneOperation({ faults }), options);
    expect(record.history).toMatchObject([{ machine: "n1", result: "ok" }]);
  });

  test('get a "refused" error when no machine is up', async () => {
    const faults: Plan["faults"] = ["n1", "n2", "n3"].map((machine) => ({
      kind: "crash" as const,
      startMs: 5,
      endMs: 300,
      machine,
    }));
    const { record } = await run(oneOperation({ faults }), options);
    expect(record.history).toMatchObject([{ machine: "none", result: "fail", error: "refused" }]);
  });

  test("send one operation at a time: the next waits for the one before", async () => {
    const slow = systemThat((env) => async () => {
      await env.clock.sleep(100 as never);
      return answer;
    });
    const operations = [1, 2, 3].map((n) => ({
      id: `c1#${n}`,
      client: "c1",
      atMs: n * 10,
      f: "get",
      key: "k",
    }));
    const { record } = await run(toyPlan({ operations }), { ...options, system: slow });
    expect(record.history.map(({ callUs, returnUs }) => [callUs, returnUs])).toEqual([
      [10_000, 110_000],
      [110_000, 210_000],
      [210_000, 310_000],
    ]);
  });

  test("keep an operation that is still open when the run ends", async () => {
    const never = systemThat(() => () => new Promise(() => {}));
    const plan = oneOperation({ phases: { healMs: 20, settleMs: 30, endMs: 40 } });
    const { record } = await run(plan, { ...options, system: never });
    expect(record.history).toMatchObject([{ result: "indeterminate", error: "open", returnUs: Infinity }]);
  });

  test('stuck on one operation have their later, never started operations counted as "unasked"', async () => {
    const never = systemThat(() => () => new Promise(() => {}));
    const [first] = oneOperation().operations;
    const operations = [10, 20, 30].map((atMs, place) => ({ ...first!, id: `c2#${place + 1}`, atMs }));
    const plan = oneOperation({ operations, phases: { healMs: 20, settleMs: 30, endMs: 40 } });
    const { statistics } = await run(plan, { ...options, system: never });
    expect(statistics.operations).toEqual({ total: 1, ok: 0, fail: 0, indeterminate: 1, unasked: 2 });
    expect((await run(oneOperation(), options)).statistics.operations).not.toHaveProperty("unasked");
  });
});

test.each(["clients: 0, operations: 0", "clients: 0", "operations: 0"])(
  "a scenario without client operations runs to the end without violations: %s",
  async (workload) => {
    const text = `name: quiet\nstory: Nobody asks.\nworkload: { ${workload} }\nfaults: [{ kind: crash }]\n`;
    const loaded = loadScenario(text, "quiet.yaml", knownNames);
    if (!loaded.ok) throw new Error(loaded.problems.map(({ message }) => message).join("\n"));
    const plan = drawPlan(loaded.value, { system: plainCache, policy: "abd", invariants: [], seed: 1 });
    for (const operations of [plan.operations, []]) {
      const quiet = { ...plan, operations };
      expect(loadPlan(JSON.stringify(quiet), "quiet.plan.json", knownNames)).toEqual({
        ok: true,
        value: quiet,
      });
      const outcome = await run(quiet, { system: cacheSystem, invariants });
      expect(outcome.violations).toEqual([]);
      expect(outcome.statistics).toMatchObject({ virtualMs: 18_000, operations: { ok: operations.length } });
      expect(tallyOutcome(1, outcome).operations.quietRuns).toBe(1);
    }
  },
);

describe("a misbehaving system", () => {
  test("that calls Date.now fails the run, with machine, file and line", async () => {
    const leaky = systemThat(() => async () => {
      try {
        Date.now();
      } catch {
        // A system may swallow the error; the run must fail all the same.
      }
      return answer;
    });
    const error = await run(oneOperation(), { ...options, system: leaky }).catch((caught: unknown) => caught);
    expect(error).toBeInstanceOf(NondeterminismError);
    expect(String(error)).toMatch(/Date\.now was used .* at .*run\.test\.ts:\d+:\d+ by n2/);
    expect(Date.now()).toBeGreaterThan(0);
  });

  test("that calls Date.now 20 times is stopped before its next operation", async () => {
    let calls = 0;
    const leaky = systemThat(() => async () => {
      calls++;
      await Promise.allSettled(Array.from({ length: 20 }, async () => Date.now()));
      return answer;
    });
    await expect(run(toyPlan(), { ...options, system: leaky })).rejects.toThrow(/and 19 more/);
    expect(calls).toBe(1);
  });

  test("has an unhandled rejection recorded", async () => {
    const careless = systemThat(() => async () => {
      void Promise.reject(new Error("forgotten"));
      return answer;
    });
    const { record } = await run(oneOperation(), { ...options, system: careless });
    expect(record.rejections).toEqual([
      {
        machine: null,
        message: "unhandled rejection: Error: forgotten",
        place: expect.stringContaining("run.test.ts:"),
      },
    ]);
  });

  test("is not blamed for a crash point reached in unawaited code", async () => {
    const dying = systemThat((env) => async () => {
      void env.clock.sleep(5 as never).then(() => env.hooks.crashpoint("here"));
      return answer;
    });
    const fault = {
      kind: "crash-point",
      startMs: 0,
      endMs: 50,
      machine: "n2",
      point: "here",
      hits: 1,
    } as const;
    const { record } = await run(oneOperation({ faults: [fault] }), { ...options, system: dying });
    expect([...record.crashedAtUs]).toEqual([["n2@1", 15_000]]);
    expect(record.rejections).toEqual([]);
  });

  test("has an exception in a timer callback recorded, and the run continues", async () => {
    const throwing = systemThat((env) => async () => {
      env.clock.interval(5 as never, () => {
        throw new Error("in a timer");
      });
      return answer;
    });
    const plan = oneOperation({ phases: { healMs: 20, settleMs: 22, endMs: 22 } });
    const { record } = await run(plan, { ...options, system: throwing });
    expect(record.rejections).toEqual([
      {
        machine: "n2",
        message: "uncaught: Error: in a timer",
        place: expect.stringContaining("run.test.ts:"),
      },
      {
        machine: "n2",
        message: "uncaught: Error: in a timer",
        place: expect.stringContaining("run.test.ts:"),
      },
    ]);
  });
});
