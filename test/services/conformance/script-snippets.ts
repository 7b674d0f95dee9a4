/** Application code that must return the same in Node.js and in a script of `simulate()`. */
import { AsyncLocalStorage } from "node:async_hooks";
import nodeCrypto from "node:crypto";
import fs from "node:fs";
import { Readable } from "node:stream";
import promises from "node:timers/promises";
import { promisify } from "node:util";
import { expect, vi } from "vitest";

const stored = { setTimeout, setInterval, setImmediate, clearTimeout, clearImmediate };
const [sleep, turn] = [promisify(setTimeout), promisify(setImmediate)];

async function errorOf(work: () => unknown): Promise<string> {
  try {
    await work();
    return "no error";
  } catch (error) {
    return String(error);
  }
}

export const snippets: Readonly<Record<string, () => Promise<unknown>>> = {
  async "a batch is sent after all promise jobs, as in DataLoader"() {
    const keys: number[] = [];
    const sent = new Promise((resolve) => process.nextTick(() => resolve([...keys])));
    for (const key of [1, 2, 3]) keys.push(await Promise.resolve(key));
    return sent;
  },

  async "chains of ticks and promise jobs end before the next immediate"() {
    let count = 0;
    const seen = new Promise((resolve) => setImmediate(() => resolve(count)));
    for (; count < 20; count++) await new Promise((resolve) => process.nextTick(resolve));
    return seen;
  },

  streams: () =>
    Readable.from([1, 2, 3])
      .map((each: number) => sleep(1, each * 2))
      .toArray(),

  async "the async context reaches every kind of callback"() {
    const storage = new AsyncLocalStorage<number>();
    const starts: ((done: () => void) => unknown)[] = [
      setTimeout,
      setImmediate,
      stored.setTimeout,
      stored.setImmediate,
      (done) => process.nextTick(done),
      (done) => nodeCrypto.randomBytes(1, done),
    ];
    const seen = starts.map((start, index) =>
      storage.run(index, () => new Promise((resolve) => start(() => resolve(storage.getStore())))),
    );
    return Promise.all(seen).finally(() => storage.disable());
  },

  async "timer functions that were stored before the script"() {
    const seen: unknown[] = [];
    stored.clearTimeout(stored.setTimeout(() => seen.push("cleared")));
    clearTimeout(stored.setTimeout(() => seen.push("cleared")));
    stored.clearTimeout(setTimeout(() => seen.push("cleared")));
    stored.clearImmediate(stored.setImmediate(() => seen.push("cleared")));
    await new Promise((resolve) => {
      const timer = stored.setInterval(
        () => seen.push("tick") === 2 && resolve(stored.clearTimeout(timer)),
        2,
      );
    });
    seen.push(await sleep(5, "slept"), await turn("turned"));
    return [seen, await errorOf(() => sleep(60_000, 1, { signal: AbortSignal.timeout(1) }))];
  },

  async "timers as promises"() {
    const seen: unknown[] = [await promises.scheduler.wait(1), await promises.scheduler.yield()];
    for await (const value of promises.setInterval(1, "tick")) if (seen.push(value) === 4) break;
    return [
      seen,
      await errorOf(() => promises.setInterval(60_000, 1, { signal: AbortSignal.timeout(1) }).next()),
    ];
  },

  async "polling with Vitest"() {
    let count = 0;
    await expect.poll(() => ++count, { interval: 1 }).toBe(3);
    await vi.waitFor(() => expect(++count).toBe(6), { interval: 1, timeout: 60_000 });
    return [count, await errorOf(() => vi.waitUntil(() => false, { timeout: 5 }))];
  },

  async "measuring time"() {
    const start = process.hrtime();
    performance.mark("start");
    await sleep(10);
    const { duration } = performance.measure("span", "start");
    const [seconds, ns] = process.hrtime(start);
    const found = performance.getEntriesByName("span").length;
    performance.clearMarks("start");
    performance.clearMeasures("span");
    return [
      duration > 0,
      seconds + ns > 0,
      found,
      performance.getEntriesByName("span"),
      process.uptime() > 0,
      performance.timeOrigin <= Date.now(),
    ];
  },

  "observing marks": () =>
    new Promise((resolve) => {
      const observer = new PerformanceObserver((list) => {
        observer.disconnect();
        resolve(list.getEntries().map(({ name }) => name));
      });
      observer.observe({ type: "mark" });
      performance.mark("seen");
      performance.clearMarks("seen");
      setImmediate(() => resolve("too late"));
    }),

  "random bytes": async () => [
    (await promisify(nodeCrypto.randomBytes)(5)).length,
    nodeCrypto.randomInt(7, 8),
    nodeCrypto.getRandomValues(new Uint32Array(4)).some(Boolean),
    nodeCrypto.randomFillSync(Buffer.alloc(8), 4).readInt32BE(),
    /^\w{8}-\w{4}-4\w{3}-[89ab]\w{3}-\w{12}$/.test(crypto.randomUUID()),
  ],

  "invalid arguments": () =>
    Promise.all(
      [
        () => nodeCrypto.randomBytes(-1),
        () => nodeCrypto.randomInt(0),
        () => process.nextTick(1 as never),
        () => AbortSignal.timeout(-1),
        () => performance.measure("span", "no mark"),
        () => promises.setTimeout(1, 1, 1 as never),
      ].map(errorOf),
    ),

  "writing to the standard output, as pino does": async () => [
    fs.writeSync(1, ""),
    await promisify(fs.write)(1, ""),
  ],

  async "requests and responses"() {
    const request = new Request("http://localhost/", {
      method: "POST",
      body: "text",
      headers: new Headers({ a: "b" }),
    });
    return [
      await request.text(),
      await Response.json({ a: 1 }).clone().json(),
      new Response() instanceof Response,
    ];
  },
};
