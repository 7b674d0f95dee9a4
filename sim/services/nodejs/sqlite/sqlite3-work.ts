/**
 * Replaces the libuv thread work of the `sqlite3` package, for one connection. Jobs run in order, one per
 * event loop turn. A job that hits a lock waits in virtual time, and blocks only its own connection.
 */
import { AsyncResource } from "node:async_hooks";
import type { Gate } from "../addons/membrane.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { afterHold } from "../work/held-work.ts";
import { type ConnectionClass, type NativeCalls, SqliteFailure, STATUS } from "./library.ts";

type Connection = InstanceType<ConnectionClass>;

interface Job {
  /** Runs the job. It is called again after each wait for a lock. */
  readonly work: (isRetry: boolean) => void;
  readonly done: (failure: SqliteFailure | undefined) => void;
  readonly context: AsyncResource;
}

/** The retry delays of SQLite's `sqliteDefaultBusyCallback`. The last delay repeats. */
const DELAYS_MS = [1, 2, 5, 10, 15, 20, 25, 25, 25, 50, 50, 100];
const BUSY_TIMEOUT = /\bpragma\s+(?:\w+\.)?busy_timeout\b/i;

export class WorkQueue {
  connection: Connection | undefined;
  busyTimeoutMs = 1000;
  readonly #jobs: Job[] = [];
  readonly #instance: ProgramInstance;
  readonly #gate: Gate;
  readonly #native: NativeCalls;

  constructor(instance: ProgramInstance, gate: Gate, native: NativeCalls) {
    this.#instance = instance;
    this.#gate = gate;
    this.#native = native;
  }

  add(work: Job["work"], done: Job["done"], sql = ""): void {
    const own: Job["work"] = BUSY_TIMEOUT.test(sql)
      ? (isRetry) => this.#withOwnTimeout(() => work(isRetry))
      : work;
    this.#instance.hold(1);
    if (this.#jobs.push({ work: own, done, context: new AsyncResource("sqlite3") }) === 1)
      this.#begin(0, 0, 0);
  }

  /**
   * Runs a `busy_timeout` pragma and copies its value to `busyTimeoutMs`. SQLite's own busy handler would
   * block the program.
   */
  #withOwnTimeout(work: () => void): void {
    const connection = this.connection as Connection;
    connection.call("busy_timeout", this.busyTimeoutMs);
    work();
    this.busyTimeoutMs = Number(Object.values(connection.runFirst("pragma busy_timeout").rows[0] ?? {})[0]);
  }

  #begin(delayMs: number, tries: number, waitedMs: number): void {
    const [job] = this.#jobs;
    if (job === undefined) return;
    const instance = this.#instance;
    instance.machine.timers.start("mono", instance.watch.turnMs() + delayMs, () =>
      instance.enter(() => this.#perform(job, tries, waitedMs + delayMs), job.context),
    );
  }

  #perform({ work, done }: Job, tries: number, waitedMs: number): void {
    const handler = this.#native.busyHandler();
    if (this.connection?.handle) this.connection.call("busy_handler", handler, 0);
    let failure: SqliteFailure | undefined;
    const attempt = (): void => {
      try {
        work(tries > 0);
      } catch (error) {
        if (!(error instanceof SqliteFailure)) throw error;
        failure = error;
      }
    };
    this.#gate("work", attempt, []);
    const leftMs = this.busyTimeoutMs - waitedMs;
    if (failure?.status === STATUS.busy && this.#native.wasBusy() !== 0n && leftMs > 0)
      return this.#begin(
        Math.min(leftMs, DELAYS_MS[Math.min(tries, DELAYS_MS.length - 1)] as number),
        tries + 1,
        waitedMs,
      );
    this.#jobs.shift();
    this.#begin(0, 0, 0);
    this.#instance.hold(-1);
    afterHold(this.#instance, "sqlite", () => done(failure));
  }
}
