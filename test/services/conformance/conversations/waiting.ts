import { AsyncLocalStorage } from "node:async_hooks";
import { EventEmitter, on, once } from "node:events";
import type { Conversation, Place } from "../conversation.ts";

const after = ({ timers }: Place, delayMs: number): Promise<void> =>
  new Promise((resolve) => timers.setTimeout(resolve, delayMs));

/** More timers: their order, and what can be done to them from within. */
export const waitingConversations: Readonly<Record<string, Conversation>> = {
  "timers within timers": async (place) => {
    const { timers, note } = place;
    await new Promise<void>((resolve) => {
      timers.setTimeout(() => {
        note("order", "timeout");
        timers.setImmediate(() => note("order", "immediate of the timeout"));
        timers.setTimeout(() => resolve(note("order", "timeout of the timeout")), 5);
        void Promise.resolve().then(() => process.nextTick(() => note("order", "tick of a promise job")));
        process.nextTick(() => void Promise.resolve().then(() => note("order", "promise job of a tick")));
      }, 5);
    });
  },

  "an immediate that is called off by another": async ({ timers, note }) => {
    await new Promise<void>((resolve) => {
      timers.setImmediate(() => {
        note("order", "first");
        timers.clearImmediate(second);
      });
      const second = timers.setImmediate(() => note("order", "never"));
      timers.setImmediate(() => timers.setImmediate(resolve));
    });
  },

  "a timeout that is called off by another": async (place) => {
    const { timers, note } = place;
    timers.setTimeout(() => {
      note("order", "first");
      timers.clearTimeout(second);
    }, 10);
    const second = timers.setTimeout(() => note("order", "never"), 10);
    await after(place, 40);
  },

  "a timeout that begins itself anew": async (place) => {
    const { timers, note } = place;
    let count = 0;
    await new Promise<void>((resolve) => {
      const timer = timers.setTimeout(() => {
        note("order", "rings", ++count);
        if (count < 3) timer.refresh();
        else resolve();
      }, 3);
    });
    await after(place, 20);
  },

  "an interval that is ended before it rings": async (place) => {
    const { timers, note } = place;
    const interval = timers.setInterval(() => note("order", "never"), 10);
    timers.setImmediate(() => timers.clearInterval(interval));
    await after(place, 40);
  },

  "an interval that is ended as a timeout, and by its text": async (place) => {
    const { timers, note } = place;
    const first = timers.setInterval(() => note("order", "never"), 10);
    const second = timers.setInterval(() => note("order", "never"), 10);
    timers.clearTimeout(first);
    timers.clearInterval(String(Number(second)));
    await after(place, 40);
  },

  "intervals side by side": async ({ timers, note }) => {
    const ring = (side: string, delayMs: number): Promise<void> =>
      new Promise((resolve) => {
        let count = 0;
        const interval = timers.setInterval(() => {
          note(side, "rings", ++count);
          if (count < 4) return;
          timers.clearInterval(interval);
          resolve();
        }, delayMs);
      });
    await Promise.all([ring("fast", 2), ring("slow", 7)]);
  },

  "turns of the event loop until a timer has rung": async ({ timers, note }) => {
    const rung: string[] = [];
    timers.setTimeout(() => rung.push("rung"), 20);
    while (rung.length === 0) await new Promise<void>((resolve) => void timers.setImmediate(resolve));
    note("loop", "over");
  },

  "delays that are none": async (place) => {
    const { timers, note } = place;
    const delays = [0, -5, Number.NaN, "3", null, undefined, 1.9];
    await Promise.all(
      delays.map((delay) => new Promise<void>((resolve) => timers.setTimeout(resolve, delay as number))),
    );
    note("order", "all have rung");
  },

  "a timer that nobody waits for": async (place) => {
    const { timers, note } = place;
    const idle = timers.setTimeout(() => note("order", "rings all the same"), 10);
    note("timer", "is the same", idle.unref() === idle, idle.hasRef(), idle.ref().hasRef());
    await after(place, 40);
    note("timer", "has a ref", idle.hasRef());
  },

  "what belongs to a request stays with it": async (place) => {
    const { timers, note } = place;
    const storage = new AsyncLocalStorage<string>();
    const emitter = new EventEmitter();
    emitter.on("event", () => note("request", "in a listener", storage.getStore()));
    await Promise.all(
      ["first", "second"].map((name) =>
        storage.run(name, async () => {
          await after(place, 5);
          note(name, "after a timeout", storage.getStore());
          await new Promise((resolve) => timers.setImmediate(resolve));
          note(name, "after an immediate", storage.getStore());
          process.nextTick(() => note(name, "in a tick", storage.getStore()));
          await after(place, 1);
        }),
      ),
    );
    emitter.emit("event");
  },

  "events as promises": async (place) => {
    const { timers, note } = place;
    const emitter = new EventEmitter();
    timers.setTimeout(() => {
      emitter.emit("one", 1, 2);
      for (const value of ["a", "b", "c"]) emitter.emit("many", value);
    }, 5);
    const many = on(emitter, "many");
    note("order", "one", await once(emitter, "one"));
    for await (const [value] of many) {
      note("order", "many", value);
      if (value === "c") break;
    }
    const controller = new AbortController();
    timers.setImmediate(() => controller.abort());
    await once(emitter, "never", { signal: controller.signal }).catch((error: unknown) =>
      note("order", "given up", error),
    );
  },

  "a signal that comes too late": async (place) => {
    const { note } = place;
    const controller = new AbortController();
    controller.signal.addEventListener("abort", () =>
      note("signal", "aborted", String(controller.signal.reason)),
    );
    note("signal", "before", controller.signal.aborted);
    controller.abort("enough");
    controller.abort("again");
    note("signal", "after", controller.signal.aborted, controller.signal.reason);
    note("signal", "any", AbortSignal.any([controller.signal]).aborted);
    await after(place, 1);
  },
};
