/**
 * `Atomics.wait`, `waitAsync` and `notify` in virtual time.
 *
 * All simulated threads share one real stack, so a blocked thread cannot be suspended. Instead it runs the
 * other worker threads' events itself, until one of them wakes it. Promise jobs and network events are
 * delayed until then.
 */
import { promiseHooks } from "node:v8";
import type { MachineEnv } from "../../../engine/world/machines/machine-env.ts";
import { changedModule } from "../changed-module.ts";
import { withOwnTicks } from "../internals.ts";
import type { ProgramProcess } from "../process/program-process.ts";
import { nextTurn, type ProgramInstance, runningInstance } from "../program-instance.ts";
import { UnsimulatedError } from "../unsimulated-error.ts";
import { nextThreadTimer } from "./thread-timers.ts";
import { memoized } from "../../../engine/kernel/collections.ts";

type Wait = (array: Int32Array, index: number, value: number, timeoutMs?: number) => unknown;
type Result = "ok" | "timed-out";

interface Waiter {
  readonly instance: ProgramInstance;
  /** A view of the first byte of the memory location that is being waited on. */
  readonly cell: Uint8Array;
  wake(): void;
}

/** A thread that blocks this often without returning to its event loop is assumed to be stuck forever. */
const STEPS_MAX = 100_000;

const STARVED =
  "cache-sim: Atomics.wait has timed out, perhaps only because a simulated worker thread cannot run promise jobs while another thread is blocked\n";

interface Waiting {
  readonly waiters: Set<Waiter>;
  readonly blocked: Set<MachineEnv>;
  steps: number;
}

const processes = new WeakMap<ProgramInstance, Waiting>();

function waitingIn({ mainThread }: ProgramInstance): Waiting {
  return memoized(processes, mainThread, () => ({ waiters: new Set(), blocked: new Set(), steps: 0 }));
}

/**
 * Whether any thread of the process is blocked in `Atomics.wait`, during which no simulator events are
 * delivered.
 */
export const isProcessBlocked = ({ mainThread }: ProgramInstance): boolean =>
  (processes.get(mainThread)?.blocked.size ?? 0) > 0;

const cellOf = (array: Int32Array, index = 0): Uint8Array =>
  new Uint8Array(array.buffer, array.byteOffset + index * array.BYTES_PER_ELEMENT, 1);

/**
 * Tests whether two views share memory by flipping a bit, because each thread has its own object for a shared
 * buffer.
 */
function isSameCell(one: Uint8Array, other: Uint8Array): boolean {
  const before = other[0];
  Atomics.xor(one, 0, 1);
  const isSame = other[0] !== before;
  Atomics.xor(one, 0, 1);
  return isSame;
}

const limitOf = (timeoutMs: unknown): number =>
  Number.isNaN(Number(timeoutMs)) ? Infinity : Math.max(0, Number(timeoutMs));

function block(instance: ProgramInstance, cell: Uint8Array, timeoutMs: number): Result {
  const { watch, machine, mainThread } = instance;
  const waiting = waitingIn(instance);
  const { waiters, blocked } = waiting;
  const waiter: Waiter = { instance, cell, wake() {} };
  const untilMs = watch.now().monoMs + timeoutMs;
  if (waiting.steps === 0) queueMicrotask(() => (waiting.steps = 0));
  waiters.add(waiter);
  blocked.add(machine);
  let hasPromiseJobs = false;
  const stopLooking = promiseHooks.onSettled(() => (hasPromiseJobs = true));
  while (waiters.has(waiter)) {
    if (++waiting.steps > STEPS_MAX) break;
    const next = nextThreadTimer(mainThread, blocked);
    if (next === null || next.dueMs > untilMs) break;
    watch.skipTo(next.dueMs);
    withOwnTicks(
      () => next.run(),
      (tick) => runningInstance()?.enter(tick),
    );
  }
  stopLooking();
  blocked.delete(machine);
  // Other threads have run meanwhile, so mark this thread as the running one again.
  instance.enter(() => {});
  if (!waiters.delete(waiter)) return "ok";
  if (untilMs === Infinity || waiting.steps > STEPS_MAX) {
    const what = "an Atomics.wait that only the main thread, a promise or the network could end";
    instance.refuse(new UnsimulatedError(what, "use Atomics.waitAsync or a message"));
  }
  const process = instance.builtIn("process") as ProgramProcess;
  if (hasPromiseJobs) process.stderr.write(STARVED);
  // Skip the delay during exit. A final flush that times out only in simulation must not stall the machine's
  // other processes.
  if (!process._exiting) watch.skipTo(untilMs);
  return "timed-out";
}

function waitLater(instance: ProgramInstance, cell: Uint8Array, timeoutMs: number): Promise<Result> {
  const { timers } = instance.machine;
  const { waiters } = waitingIn(instance);
  const { promise, resolve } = promptPromise();
  const timeOut = (): void => void (waiters.delete(waiter) && instance.enter(() => resolve("timed-out")));
  const timer =
    timeoutMs === Infinity ? null : timers.start("mono", instance.watch.now().monoMs + timeoutMs, timeOut);
  const waiter: Waiter = {
    instance,
    cell,
    wake() {
      if (timer !== null) timers.stop(timer);
      nextTurn(instance, () => resolve("ok"));
    },
  };
  waiters.add(waiter);
  return promise;
}

/**
 * Creates a promise whose `then` callbacks run synchronously on resolution, so that they work while another
 * thread is blocked. That does not reorder them, because the promise is resolved in its own event loop turn,
 * where they would run first anyway.
 */
function promptPromise(): { readonly promise: Promise<Result>; readonly resolve: (result: Result) => void } {
  const reactions: ((result: Result) => void)[] = [];
  const promise = new Promise<Result>((resolve) => void reactions.push(resolve));
  const then = (react?: (result: Result) => unknown): Promise<unknown> =>
    new Promise((resolve) => {
      reactions.push((result) => resolve(new Promise((settle) => settle(react ? react(result) : result))));
    });
  // oxlint-disable-next-line unicorn/no-thenable -- it is a promise
  void Object.defineProperty(promise, "then", { value: then, configurable: true });
  return {
    promise,
    resolve(result) {
      Reflect.deleteProperty(promise, "then");
      for (const react of reactions) react(result);
    },
  };
}

export function createAtomics(instance: ProgramInstance): object {
  const wait: Wait = (array, index, value, timeoutMs) => {
    if (Atomics.wait(array, index, value, 0) === "not-equal") return "not-equal";
    return block(instance, cellOf(array, index), limitOf(timeoutMs));
  };

  const waitAsync: Wait = (array, index, value, timeoutMs) => {
    const now = Atomics.wait(array, index, value, 0);
    if (now === "not-equal" || limitOf(timeoutMs) === 0) return { async: false, value: now };
    return { async: true, value: waitLater(instance, cellOf(array, index), limitOf(timeoutMs)) };
  };

  function notify(array: Int32Array, index: number, count = Infinity): number {
    let woken = Atomics.notify(array, index, count);
    const { waiters } = waitingIn(instance);
    for (const waiter of waiters) {
      if (waiter.instance.isOver) waiters.delete(waiter);
      else if (woken < count && isSameCell(waiter.cell, cellOf(array, index))) {
        waiters.delete(waiter);
        waiter.wake();
        woken++;
      }
    }
    return woken;
  }

  return changedModule(Atomics, { wait, waitAsync, notify });
}
