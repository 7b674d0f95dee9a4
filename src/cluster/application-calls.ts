/**
 * Tracks the calls that an application has made, so that `leave` can finish them. It wraps the public
 * methods, because one call may consist of many operations and of waits between them, as `getOrLoad` does.
 */
import type { Clock } from "@phyxius/clock";
import { withKeyvGuard } from "../base/keyv-guard.ts";
import { after } from "../base/timers.ts";
import type { Cache } from "../node/cache.ts";

type Method = (...args: unknown[]) => unknown;

/** The calls that began between two drains. */
interface Batch {
  count: number;
  onEmpty: (() => void) | null;
}

export class ApplicationCalls {
  private batch: Batch = { count: 0, onEmpty: null };
  private total = 0;

  /** How many calls have not ended. */
  get count(): number {
    return this.total;
  }

  track(cache: Cache): Cache {
    const methods: Cache = {
      ...cache,
      namespace: (name) => withKeyvGuard(this.trackMethods(cache.namespace(name))),
      lock: async (...args) => {
        const lock = await cache.lock(...args);
        return lock && Object.assign(lock, this.trackMethods({ release: lock.release.bind(lock) }));
      },
    };
    return this.trackMethods(methods);
  }

  /**
   * Waits for the calls that were made since the last drain, for at most `limitMs`. Later calls still run,
   * because a pending loader may need them, but they do not prolong the wait.
   */
  async drain(clock: Clock, limitMs: number): Promise<void> {
    const { batch } = this;
    this.batch = { count: 0, onEmpty: null };
    if (batch.count === 0) return;
    await new Promise<void>((resolve) => {
      batch.onEmpty = () => {
        timer.cancel();
        resolve();
      };
      const timer = after(clock, limitMs, batch.onEmpty);
    });
  }

  private trackMethods<Api extends object>(api: Api): Api {
    const tracked = Object.entries(api)
      .filter((entry): entry is [string, Method] => typeof entry[1] === "function")
      .map(([name, method]) => [name, (...args: unknown[]) => this.trackResult(method(...args))]);
    return { ...api, ...Object.fromEntries(tracked) };
  }

  /**
   * Returns a new promise, so that a rejection that the application ignores is still an unhandled rejection.
   */
  private trackResult(result: unknown): unknown {
    if (!(result instanceof Promise)) return result;
    const { batch } = this;
    batch.count++;
    this.total++;
    return result.then(
      (value: unknown) => {
        this.end(batch);
        return value;
      },
      (error: unknown) => {
        this.end(batch);
        throw error;
      },
    );
  }

  private end(batch: Batch): void {
    this.total--;
    if (--batch.count === 0) batch.onEmpty?.();
  }
}
