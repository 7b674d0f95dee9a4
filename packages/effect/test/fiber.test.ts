import { createControlledClock } from "@phyxius/clock";
import { describe, expect, it } from "vitest";
import {
  acquireUseRelease,
  all,
  createFiber,
  effect,
  runEffect,
  sleep,
  succeed,
  type Fiber,
} from "../src/index.ts";

describe("fork", () => {
  it("returns a fiber whose poll and join give the result once it has finished", async () => {
    const clock = createControlledClock(0);
    const fiber = await sleep(100)
      .map(() => 42)
      .fork()
      .run({ clock });
    expect(fiber.id).toBeTypeOf("string");
    expect(await fiber.poll().run()).toBeUndefined();
    clock.advanceBy(100);
    expect(await fiber.join().run()).toBe(42);
    expect(await fiber.poll().run()).toEqual({ _tag: "Ok", value: 42 });
  });

  it("fiber.interrupt() stops the fiber and waits for its clean-up", async () => {
    const clock = createControlledClock(0);
    const steps: string[] = [];
    const fiber = await sleep(100)
      .onInterrupt(() => sleep(5).map(() => void steps.push("cleaned up")))
      .fork()
      .run({ clock });
    const interrupted = fiber
      .interrupt()
      .run({ clock })
      .then(() => steps.push("interrupt returned"));
    clock.advanceBy(5);
    await interrupted;
    expect(steps).toEqual(["cleaned up", "interrupt returned"]);
    expect(await fiber.join().unsafeRunPromise()).toEqual({ _tag: "Err", error: { _tag: "Interrupted" } });
    expect(clock.getPendingTimerCount()).toBe(0);
    await fiber.interrupt().run();
  });

  it("interrupts the fiber when the effect that forked it ends", async () => {
    const clock = createControlledClock(0);
    let fiber: Fiber<never, void> | undefined;
    const run = effect(async (env) => {
      fiber = await sleep(1000).fork().run(env);
      await sleep(10).run(env);
      return "parent is done";
    }).run({ clock });
    await clock.flush();
    expect(clock.getPendingTimerCount()).toBe(2);
    clock.advanceBy(10);
    expect(await run).toBe("parent is done");
    expect(clock.getPendingTimerCount()).toBe(0);
    expect(await fiber?.poll().run()).toEqual({ _tag: "Err", error: { _tag: "Interrupted" } });
  });

  it("keeps a fiber alive after its parent ends only if the parent returns it, alone or in a list", async () => {
    const clock = createControlledClock(0);
    const nap = sleep(10).map(() => "awake");
    const one = await nap.fork().run({ clock });
    const two = await all([nap.fork(), nap.fork()]).run({ clock });
    expect(new Set([one.id, ...two.map((fiber) => fiber.id)]).size).toBeGreaterThan(1);
    expect(new Set(two.map(({ id }) => id)).size).toBe(2);
    const kept = await effect(async (env) => (await nap.fork().run(env)).id)
      .flatMap(() => succeed("not the handle"))
      .run({ clock });
    expect(kept).toBe("not the handle");
    expect(clock.getPendingTimerCount()).toBe(3);
    clock.advanceBy(10);
    expect(await all([one, ...two].map((fiber) => fiber.join())).run()).toEqual(["awake", "awake", "awake"]);
  });

  it("keeps a fiber alive after runEffect ends if the function returns the fiber", async () => {
    const clock = createControlledClock(0);
    const nap = sleep(10).map(() => "awake");
    const one = await runEffect((context) => nap.fork().run(context), { clock });
    const nested = await runEffect(
      async (context) => [await runEffect((inner) => nap.fork().run(inner), { context })],
      { clock },
    );
    await runEffect(async (context) => void (await nap.fork().run(context)), { clock });
    expect(clock.getPendingTimerCount()).toBe(2);
    clock.advanceBy(10);
    expect(await all([one, ...nested].map((fiber) => fiber.join())).run()).toEqual(["awake", "awake"]);
  });

  it("lets several callers join a fiber, which keeps running when one join times out", async () => {
    const clock = createControlledClock(0);
    const fiber = await sleep(100)
      .map(() => 1)
      .fork()
      .run({ clock });
    const impatient = fiber.join().timeout(10).unsafeRunPromise({ clock });
    const patient = fiber.join().run({ clock });
    clock.advanceBy(10);
    expect(await impatient).toEqual({ _tag: "Err", error: { _tag: "Timeout" } });
    clock.advanceBy(90);
    expect(await patient).toBe(1);
  });

  it("lets a fiber interrupt itself without deadlock", async () => {
    const clock = createControlledClock(0);
    const self: Fiber<unknown, unknown> = await sleep(10)
      .flatMap(() => self.interrupt())
      .flatMap(() => sleep(1000))
      .fork()
      .run({ clock });
    clock.advanceBy(10);
    expect(await self.join().unsafeRunPromise()).toEqual({ _tag: "Err", error: { _tag: "Interrupted" } });
  });
});

describe("a fiber that interrupts itself in an uninterruptible region", () => {
  it("releases its resource and ends as Interrupted, without deadlock", async () => {
    const clock = createControlledClock(0);
    const steps: string[] = [];
    const self: Fiber<unknown, unknown> = await acquireUseRelease(
      sleep(10).flatMap(() => self.interrupt()),
      () => effect(() => void steps.push("used")),
      (_resource, cause) => effect(() => void steps.push(`released ${cause}`)),
    )
      .fork()
      .run({ clock });
    clock.advanceBy(10);
    await clock.flush();
    expect(steps).toEqual(["released interrupted"]);
    expect(await self.join().unsafeRunPromise()).toEqual({ _tag: "Err", error: { _tag: "Interrupted" } });
  });
});

describe("createFiber", () => {
  it("wraps a promise and a cancel function as a fiber with poll, join and interrupt", async () => {
    let cancels = 0;
    const settled = createFiber(Promise.resolve({ _tag: "Ok", value: 1 } as const), () => cancels++);
    expect(await settled.poll().run()).toBeUndefined();
    expect(await settled.join().run()).toBe(1);
    expect(await settled.poll().run()).toEqual({ _tag: "Ok", value: 1 });
    await settled.interrupt().run();
    expect(cancels).toBe(1);
    const broken = createFiber(Promise.reject(new Error("no")), () => {});
    await expect(broken.join().run()).rejects.toThrow("no");
  });
});
