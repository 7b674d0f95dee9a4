import { createControlledClock, ms } from "@phyxius/clock";
import { describe, expect, it } from "vitest";
import { all, createCancelToken, effect, fail, race, runEffect, sleep, succeed } from "../src/index.ts";

const forever = effect(() => new Promise<never>(() => {}));

describe("timeout", () => {
  it("fails with Timeout, interrupts the rest and releases its timers", async () => {
    const clock = createControlledClock(0);
    const run = sleep(10_000).timeout(100).unsafeRunPromise({ clock });
    clock.advanceBy(99);
    expect(clock.getPendingTimerCount()).toBe(2);
    clock.advanceBy(1);
    expect(await run).toEqual({ _tag: "Err", error: { _tag: "Timeout" } });
    expect(clock.getPendingTimerCount()).toBe(0);
  });

  it("returns a result that arrives in time and leaves no timer", async () => {
    const clock = createControlledClock(0);
    const run = sleep(50)
      .map(() => "done")
      .timeout(100)
      .run({ clock });
    clock.advanceBy(50);
    expect(await run).toBe("done");
    expect(clock.getPendingTimerCount()).toBe(0);
  });

  it("wins against a sleep that is due at the same time", async () => {
    const clock = createControlledClock(0);
    const run = sleep(100).timeout(100).unsafeRunPromise({ clock });
    clock.advanceBy(100);
    expect(await run).toEqual({ _tag: "Err", error: { _tag: "Timeout" } });
  });

  it("of 0 ms passes a synchronous effect and fails an effect that sleeps", async () => {
    const clock = createControlledClock(0);
    expect(await succeed(1).timeout(0).run({ clock })).toBe(1);
    expect(await sleep(1).timeout(0).unsafeRunPromise({ clock })).toEqual({
      _tag: "Err",
      error: { _tag: "Timeout" },
    });
    expect(clock.getPendingTimerCount()).toBe(0);
  });

  it("does not wait for a function that will not stop", async () => {
    const clock = createControlledClock(0);
    const causes: string[] = [];
    const run = effect(async (env) => {
      env.scope.push((cause) => void causes.push(cause));
      await new Promise(() => {});
    })
      .timeout(10)
      .unsafeRunPromise({ clock });
    clock.advanceBy(10);
    expect(await run).toEqual({ _tag: "Err", error: { _tag: "Timeout" } });
    expect(causes).toEqual(["interrupted"]);
  });

  it("can be caught by an outer catch", async () => {
    const clock = createControlledClock(0);
    const run = sleep(100)
      .timeout(10)
      .catch((error) => succeed(error))
      .run({ clock });
    clock.advanceBy(10);
    expect(await run).toEqual({ _tag: "Timeout" });
  });

  it("fires at the shorter of two nested timeouts, whether inner or outer", async () => {
    for (const [inner, outer, at] of [
      [10, 20, 10],
      [20, 10, 10],
    ] as const) {
      const clock = createControlledClock(0);
      const run = forever.timeout(inner).timeout(outer).unsafeRunPromise({ clock });
      clock.advanceBy(at);
      expect(await run).toEqual({ _tag: "Err", error: { _tag: "Timeout" } });
      expect(clock.getPendingTimerCount()).toBe(0);
    }
  });
});

describe("a nested run", () => {
  it("is interrupted with its parent operation, and rejects to its caller", async () => {
    const clock = createControlledClock(0);
    const steps: string[] = [];
    const inner = effect(async (env) => {
      steps.push("inner starts");
      await sleep(800).run(env);
      steps.push("inner goes on");
    });
    const run = effect(async (env) => {
      try {
        await inner.run(env);
        steps.push("outer goes on");
      } catch (error) {
        steps.push((error as Error).message);
        throw error;
      } finally {
        steps.push("finally");
      }
    })
      .timeout(400)
      .run({ clock });
    clock.advanceBy(400);
    await expect(run).rejects.toThrow("Effect timed out after 400ms");
    await clock.flush();
    expect(steps).toEqual(["inner starts", "Effect was interrupted", "finally"]);
    expect(clock.getPendingTimerCount()).toBe(0);
  });

  it("fails with Interrupted, without running, if its parent was already interrupted", async () => {
    const clock = createControlledClock(0);
    const steps: unknown[] = [];
    const run = effect(async (env) => {
      await sleep(100)
        .run(env)
        .catch(() => {});
      // A function that does not take the hint.
      steps.push(await effect(() => void steps.push("ran anyway")).unsafeRunPromise(env));
    })
      .timeout(10)
      .unsafeRunPromise({ clock });
    clock.advanceBy(10);
    await run;
    await clock.flush();
    expect(steps).toEqual([{ _tag: "Err", error: { _tag: "Interrupted" } }]);
  });

  it("is rejected while its interrupted parent is still cleaning up", async () => {
    const clock = createControlledClock(0);
    const steps: string[] = [];
    const run = effect(async (env) => {
      env.scope.push(() => clock.sleep(ms(20)));
      await sleep(100)
        .run(env)
        .catch(() => {});
      await effect(() => void steps.push("ran anyway"))
        .run(env)
        .catch((error: Error) => steps.push(error.message));
    })
      .timeout(10)
      .unsafeRunPromise({ clock });
    clock.advanceBy(10);
    await clock.flush();
    expect(steps).toEqual(["Effect was interrupted"]);
    clock.advanceBy(20);
    await run;
  });

  it("started by a finalizer and never awaited ends with the parent operation", async () => {
    const clock = createControlledClock(0);
    await effect(async (env) => {
      env.scope.push(() => {
        void sleep(100)
          .run(env)
          .catch(() => {});
      });
    }).run({ clock });
    expect(clock.getPendingTimerCount()).toBe(0);
  });

  it("is interrupted when its parent ends without awaiting it, with no unhandled rejection", async () => {
    const clock = createControlledClock(0);
    const steps: string[] = [];
    // Vitest fails the whole run for an unhandled rejection.
    await effect(async (env) => {
      void sleep(100)
        .onInterrupt(() => succeed(steps.push("interrupted")))
        .run(env);
      void runEffect(async () => forever.run(env), { context: env });
      return 1;
    }).run({ clock });
    await new Promise((resolve) => setImmediate(resolve));
    expect(steps).toEqual(["interrupted"]);
    expect(clock.getPendingTimerCount()).toBe(0);
  });

  it("sees its own context values and those of its parent", async () => {
    const seen = await effect(async (env) =>
      effect(async (inner) => [inner.get("a"), inner.get("b")])
        .withContext("b", 2)
        .run(env),
    )
      .withContext("a", 1)
      .run();
    expect(seen).toEqual([1, 2]);
  });
});

describe("the all() combinator", () => {
  it("runs effects concurrently and returns their values in input order", async () => {
    const clock = createControlledClock(0);
    const run = all([30, 10, 20].map((ms) => sleep(ms).map(() => ms))).run({ clock });
    expect(clock.getPendingTimerCount()).toBe(3);
    clock.advanceBy(30);
    expect(await run).toEqual([30, 10, 20]);
  });

  it("returns an empty array for no effects", async () => {
    expect(await all([]).run()).toEqual([]);
  });

  it("interrupts the rest on the first error, and waits for them", async () => {
    const clock = createControlledClock(0);
    const steps: string[] = [];
    const run = all([
      sleep(1000).onInterrupt(() => sleep(5).map(() => void steps.push("first cleaned up"))),
      sleep(10).flatMap(() => fail("second")),
      sleep(20).flatMap(() => fail("third")),
    ]).unsafeRunPromise({ clock });
    clock.advanceBy(10);
    await clock.flush();
    expect(steps).toEqual([]);
    clock.advanceBy(5);
    expect(await run).toEqual({ _tag: "Err", error: "second" });
    expect(steps).toEqual(["first cleaned up"]);
    expect(clock.getPendingTimerCount()).toBe(0);
  });

  it("starts every branch, also when the first has failed already", async () => {
    const clock = createControlledClock(0);
    const steps: string[] = [];
    const run = all([
      fail("at once"),
      sleep(1000).onInterrupt(() => succeed(steps.push("interrupted"))),
    ]).unsafeRunPromise({ clock });
    expect(await run).toEqual({ _tag: "Err", error: "at once" });
    expect(steps).toEqual(["interrupted"]);
  });
});

describe("the race() combinator", () => {
  it("returns the first result and interrupts the losers", async () => {
    const clock = createControlledClock(0);
    const steps: string[] = [];
    const loser = effect((env) => env.scope.push((cause) => void steps.push(cause))).flatMap(() =>
      sleep(1000),
    );
    const run = race([loser, sleep(10).map(() => "winner"), loser]).run({ clock });
    clock.advanceBy(10);
    expect(await run).toBe("winner");
    expect(steps).toEqual(["interrupted", "interrupted"]);
    expect(clock.getPendingTimerCount()).toBe(0);
  });

  it("fails if the first effect to finish fails", async () => {
    const clock = createControlledClock(0);
    const run = race([sleep(20), sleep(10).flatMap(() => fail("first"))]).unsafeRunPromise({ clock });
    clock.advanceBy(10);
    expect(await run).toEqual({ _tag: "Err", error: "first" });
  });

  it("picks the first effect in the list when two finish at the same time", async () => {
    const clock = createControlledClock(0);
    const run = race(["a", "b"].map((name) => sleep(10).map(() => name))).run({ clock });
    clock.advanceBy(10);
    expect(await run).toBe("a");
  });

  it("never ends for an empty list, but can be interrupted", async () => {
    const clock = createControlledClock(0);
    const run = race([]).timeout(10).unsafeRunPromise({ clock });
    clock.advanceBy(9);
    await clock.flush();
    expect(clock.getPendingTimerCount()).toBe(1);
    clock.advanceBy(1);
    expect(await run).toEqual({ _tag: "Err", error: { _tag: "Timeout" } });
  });
});

describe("onInterrupt", () => {
  it("runs handlers only on interruption, innermost first", async () => {
    const clock = createControlledClock(0);
    const steps: string[] = [];
    const note = (step: string) => () => effect(() => void steps.push(step));
    await succeed(1).onInterrupt(note("success")).run();
    await fail(1).onInterrupt(note("failure")).unsafeRunPromise();
    const run = sleep(1000)
      .onInterrupt(note("inner"))
      .onInterrupt(note("outer"))
      .timeout(500)
      .unsafeRunPromise({ clock });
    clock.advanceBy(500);
    await run;
    expect(steps).toEqual(["inner", "outer"]);
  });

  it("keeps the Timeout result when a handler fails, throws or returns a non-effect", async () => {
    const clock = createControlledClock(0);
    const run = sleep(1000)
      .onInterrupt(() => fail("no"))
      .onInterrupt(() => {
        throw new Error("no");
      })
      .onInterrupt(() => "no" as never)
      .timeout(10)
      .unsafeRunPromise({ clock });
    clock.advanceBy(10);
    expect(await run).toEqual({ _tag: "Err", error: { _tag: "Timeout" } });
  });
});

describe("cancel tokens", () => {
  it("cancelling a token interrupts the current run and any later run that uses it", async () => {
    const clock = createControlledClock(0);
    const cancel = createCancelToken();
    const run = sleep(100).unsafeRunPromise({ clock, cancel });
    cancel.cancel();
    expect(await run).toEqual({ _tag: "Err", error: { _tag: "Interrupted" } });
    expect(clock.getPendingTimerCount()).toBe(0);
    await expect(sleep(100).run({ clock, cancel })).rejects.toThrow("Effect was interrupted");
  });

  it("env.cancel calls its onCancel listeners when the effect times out", async () => {
    const clock = createControlledClock(0);
    const seen: string[] = [];
    const run = effect(async (env) => {
      env.cancel.onCancel(() => seen.push("asked to stop"));
      await new Promise(() => {});
    })
      .timeout(10)
      .unsafeRunPromise({ clock });
    clock.advanceBy(10);
    await run;
    expect(seen).toEqual(["asked to stop"]);
  });

  it("env.cancel is already cancelled when first accessed after an interrupt", async () => {
    const clock = createControlledClock(0);
    const seen: boolean[] = [];
    const run = effect(async (env) => {
      await sleep(100)
        .run(env)
        .catch(() => {});
      seen.push(env.cancel.isCanceled());
    })
      .timeout(10)
      .unsafeRunPromise({ clock });
    clock.advanceBy(10);
    await run;
    await clock.flush();
    expect(seen).toEqual([true]);
  });
});
