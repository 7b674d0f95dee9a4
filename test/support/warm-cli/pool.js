// What `sim/engine/threads/worker-threads.ts` uses of Tinypool, with threads that outlive their command.
import { Tinypool as Pool } from "tinypool";
import { project } from "./forget.js";

/** Pools of one thread each. The first has worked most, so its code is the best optimized. */
const idle = [];
let count = 0;

function takeThread(options) {
  const pool = idle.shift();
  if (pool === undefined) {
    const filename = new URL("thread.js", import.meta.url).href;
    return new Pool({ ...options, filename, minThreads: 1, maxThreads: 1 });
  }
  // The caller listens for this, and takes the death of a thread that was not ready for a broken build.
  queueMicrotask(() => pool.threads.forEach((thread) => thread.emit("message", { ready: true })));
  return pool;
}

export class Tinypool {
  #slots;
  #start;

  constructor({ filename, workerData, ...options }) {
    // The query makes a thread evaluate the entry again. It keeps all that the entry imports.
    this.#start = { entry: `${filename}?pool=${++count}`, setup: workerData, project };
    this.#slots = Array.from({ length: options.maxThreads }, () => ({
      pool: takeThread(options),
      openTasks: 0,
      hasFailed: false,
    }));
  }

  get threads() {
    return this.#slots.flatMap(({ pool }) => pool.threads);
  }

  on(event, listener) {
    for (const { pool } of this.#slots) pool.on(event, listener);
  }

  async run(task, options) {
    const [slot] = this.#slots.toSorted((a, b) => a.openTasks - b.openTasks);
    slot.openTasks++;
    try {
      return await slot.pool.run({ ...this.#start, task }, options);
    } catch (error) {
      slot.hasFailed = true;
      throw error;
    } finally {
      slot.openTasks--;
    }
  }

  async destroy() {
    const kept = this.#slots.filter(({ openTasks, hasFailed }) => openTasks === 0 && !hasFailed);
    for (const { pool } of kept) {
      pool.removeAllListeners("error");
      for (const { thread } of pool.threads) thread.setMaxListeners(0);
    }
    await Promise.all(this.#slots.filter((slot) => !kept.includes(slot)).map(({ pool }) => pool.destroy()));
    idle.unshift(...kept.map(({ pool }) => pool));
  }
}
