import { describe, expect, test, vi } from "vitest";
import { backgroundCause, operationCause } from "../../../sim/engine/kernel/cause.ts";
import { createSeededChooser } from "../../../sim/engine/kernel/choices.ts";
import { AbortedError, createKernel, type Kernel, RunawayError } from "../../../sim/engine/kernel/kernel.ts";
import { createTripwire } from "../../../sim/engine/kernel/tripwire.ts";

function testKernel(eventsMax = 1_000_000, isAborted?: () => boolean): Kernel {
  return createKernel({
    chooser: createSeededChooser(1),
    tripwire: createTripwire(() => null),
    eventsMax,
    isAborted,
  });
}

const cause = backgroundCause("test");

describe("the kernel", () => {
  test("runs events by time, then tie-breaker, then scheduling order", async () => {
    const kernel = testKernel();
    const order: string[] = [];
    const at = (dueUs: number, tie: number, name: string) =>
      kernel.schedule(dueUs, tie, 1, cause, () => order.push(`${name}@${kernel.nowUs}`));
    at(20, 0, "late");
    at(10, 2, "second tie");
    at(10, 1, "first tie");
    at(10, 2, "second tie, later");
    await kernel.run(100);
    expect(order).toEqual(["first tie@10", "second tie@10", "second tie, later@10", "late@20"]);
    expect(kernel.nowUs).toBe(100);
  });

  test("stops an aborted run that advances in many short steps", async () => {
    const kernel = testKernel(1_000_000, () => true);
    for (let dueUs = 1; dueUs <= 20_000; dueUs++) kernel.schedule(dueUs, 0, 1, cause, () => {});
    async function advance(): Promise<void> {
      for (let untilUs = 1000; untilUs <= 20_000; untilUs += 1000) await kernel.run(untilUs);
    }
    await expect(advance()).rejects.toThrow(AbortedError);
    expect(kernel.eventCount).toBe(9000);
  });

  test("keeps nondeterminism detection on while an event calls inspect", async () => {
    const tripwire = createTripwire(() => null);
    const release = vi.spyOn(tripwire, "release");
    const kernel = createKernel({ chooser: createSeededChooser(1), tripwire, eventsMax: 10 });
    const seen: number[] = [];
    kernel.schedule(1, 0, 1, cause, () =>
      seen.push(
        kernel.inspect(() => 7),
        release.mock.calls.length,
      ),
    );
    await kernel.run(2);
    expect(seen).toEqual([7, 0]);
    expect(release).toHaveBeenCalledOnce();
  });

  test("keeps events that are due after the end time, and runs them in the next run call", async () => {
    const kernel = testKernel();
    const order: number[] = [];
    for (const dueUs of [5, 15]) kernel.schedule(dueUs, 0, 1, cause, () => order.push(kernel.nowUs));
    await kernel.run(10);
    expect(order).toEqual([5]);
    await kernel.run(20);
    expect(order).toEqual([5, 15]);
  });

  test("drains all microtasks between two events", async () => {
    const kernel = testKernel();
    const order: string[] = [];
    kernel.schedule(1, 0, 1, cause, () => {
      void (async () => {
        for (let hop = 0; hop < 1000; hop++) await Promise.resolve();
        order.push("the chain of the first event");
      })();
    });
    kernel.schedule(1, 1, 1, cause, () => order.push("the second event"));
    await kernel.run(1);
    expect(order).toEqual(["the chain of the first event", "the second event"]);
  });

  test("skips events that were cancelled individually or by lane", async () => {
    const kernel = testKernel();
    const order: string[] = [];
    const cancelled = kernel.schedule(1, 0, 1, cause, () => order.push("cancelled"));
    for (let i = 0; i < 5; i++) kernel.schedule(2 + i, 0, 2, cause, () => order.push("lane 2"));
    kernel.schedule(9, 0, 3, cause, () => order.push("lane 3"));
    expect(kernel.cancel(cancelled)).toBe(true);
    expect(kernel.cancel(cancelled)).toBe(false);
    expect(kernel.cancelLane(2)).toBe(5);
    await kernel.run(10);
    expect(order).toEqual(["lane 3"]);
  });

  test("throws RunawayError when the event limit is exceeded", async () => {
    const kernel = testKernel(1000);
    const again = () => void kernel.schedule(kernel.nowUs, 0, 1, cause, again);
    again();
    await expect(kernel.run(1)).rejects.toThrow(RunawayError);
    expect(Date.now()).toBeTypeOf("number");
  });

  test("lets a real timer fire during a long run, and can be aborted by it", async () => {
    let hasTimerFired = false;
    const kernel = testKernel(10_000_000, () => hasTimerFired);
    const again = () => void kernel.schedule(kernel.nowUs + 1, 0, 1, cause, again);
    again();
    setTimeout(() => (hasTimerFired = true), 0);
    await expect(kernel.run(9_000_000)).rejects.toThrow(AbortedError);
    expect(kernel.eventCount).toBeGreaterThan(1000);
  });

  test("rejects with an event's exception and restores the patched globals", async () => {
    const kernel = testKernel();
    const { now } = Date;
    kernel.schedule(1, 0, 1, cause, () => {
      throw new Error("boom");
    });
    await expect(kernel.run(10)).rejects.toThrow("boom");
    expect(Date.now).toBe(now);
    expect(Math.random()).toBeGreaterThanOrEqual(0);
  });
});

describe("the identities that key the simulator's random choices", () => {
  test("number their random choices 0, 1, 2 separately for each call site", () => {
    const operation = operationCause("c1#1");
    const places = [1, 1, 2, 1, 2, 3, 1];
    expect(places.map((place) => operation.nextOrdinal(place))).toEqual([0, 1, 0, 2, 1, 0, 3]);
  });

  test("stay the same across an operation's timers, but differ for each background timer", () => {
    const operation = operationCause("c1#1");
    expect(operation.afterTimer(1)).toBe(operation);
    const boot = backgroundCause("n1@1/boot");
    const chain = [boot];
    for (let i = 0; i < 10_000; i++) chain.push((chain.at(-1) as typeof boot).afterTimer(1));
    expect(new Set(chain.map(({ hash }) => hash)).size).toBe(chain.length);
    expect((chain.at(-1) as typeof boot).label.length).toBeLessThan(40);
  });

  test("get labels and hashes that depend only on their chain of timers", () => {
    const chain = () => backgroundCause("n1@1/boot").afterTimer(1).afterTimer(1).label;
    expect(chain()).toBe(chain());
    expect(backgroundCause("n1@1/boot").afterTimer(1).hash).not.toBe(
      backgroundCause("n1@1/boot").afterTimer(2).hash,
    );
  });
});
