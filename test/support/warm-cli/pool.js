// What `sim/engine/threads/worker-threads.ts` uses of Tinypool, with threads that outlive their command.
import { Tinypool as Pool } from "tinypool";

const idle = [];
let count = 0;

export class Tinypool {
  #pool;
  #start;
  #openTasks = 0;
  #hasFailed = false;

  constructor({ filename, workerData, ...options }) {
    // The query makes a thread evaluate the entry again. It keeps all that the entry imports.
    this.#start = { entry: `${filename}?pool=${++count}`, setup: workerData };
    const at = idle.findLastIndex((pool) => pool.options.maxThreads === options.maxThreads);
    if (at < 0) {
      this.#pool = new Pool({ ...options, filename: new URL("thread.js", import.meta.url).href });
      return;
    }
    [this.#pool] = idle.splice(at, 1);
    // The caller listens for this, and takes the death of a thread that was not ready for a broken build.
    queueMicrotask(() => this.threads.forEach((thread) => thread.emit("message", { ready: true })));
  }

  get threads() {
    return this.#pool.threads;
  }

  on(event, listener) {
    this.#pool.on(event, listener);
  }

  async run(task, options) {
    this.#openTasks++;
    try {
      return await this.#pool.run({ ...this.#start, task }, options);
    } catch (error) {
      this.#hasFailed = true;
      throw error;
    } finally {
      this.#openTasks--;
    }
  }

  async destroy() {
    if (this.#openTasks > 0 || this.#hasFailed) return this.#pool.destroy();
    this.#pool.removeAllListeners("error");
    for (const { thread } of this.threads) thread.setMaxListeners(0);
    idle.push(this.#pool);
  }
}
