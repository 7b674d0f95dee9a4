/**
 * Virtual time and randomness for application code in a script. The guards call these functions in place of the real ones, and only
 * while the kernel runs events. So a test runner, or another test in the same file, never sees them.
 */
import { type Clock, createClock, type Millis, type Track } from "@phyxius/clock";
import { callSubstitute, type Substitutes } from "../../kernel/guard.ts";
import { WALL_START_MS } from "../../world/clocks/machine-clock.ts";
import type { ScriptLoop } from "./script-loop.ts";

type Callback = (...args: unknown[]) => void;
type Abortable = { readonly signal?: AbortSignal } | undefined;

// oxlint-disable-next-line no-restricted-globals -- They only format a virtual time, and clear timers from before the run.
const [RealDate, clearRealTimer] = [Date, clearTimeout];
const DELAY_MS_MAX = 2_147_483_647;
/** These depend on the locale, the time zone or the process. Applications and assertion libraries use them freely. */
const ALLOWED =
  /^(?:new )?(?:Date\b|Intl\b|String#|Number#|BigInt#|WeakRef|FinalizationRegistry|process\.p?pid)/;

export function virtualGlobals(loop: ScriptLoop): Substitutes {
  const { kernel } = loop;
  const now = (): number => WALL_START_MS + Math.floor(kernel.nowUs / 1000);
  const hex = (length: number): string =>
    Array.from({ length }, () => Math.floor(loop.random() * 16).toString(16)).join("");
  const timers = virtualTimers(loop);
  return {
    allowed: ALLOWED,
    functions: {
      ...timers,
      ...Object.fromEntries(Object.entries(timers).map(([name, each]) => [`timers.${name}`, each])),
      "timers/promises.setTimeout": (ms: number, value: unknown, options: Abortable) =>
        wait(loop, delayOf(ms), value, options),
      "timers/promises.setImmediate": (value: unknown, options: Abortable) =>
        wait(loop, 0.001, value, options),
      "setTimeout.Symbol(nodejs.util.promisify.custom)": (ms: number, value: unknown) =>
        wait(loop, delayOf(ms), value),
      "AbortSignal.timeout"(ms: number) {
        const controller = new AbortController();
        const reason = new DOMException("The operation was aborted due to timeout", "TimeoutError");
        timers.setTimeout(() => controller.abort(reason), ms);
        return controller.signal;
      },
      "process.nextTick": (callback: Callback, ...args: unknown[]) =>
        void Promise.resolve().then(() => callback(...args)),
      Date: () => new RealDate(now()).toString(),
      "Date.now": now,
      "performance.now": () => kernel.nowUs / 1000,
      "process.hrtime.bigint": () => BigInt(kernel.nowUs) * 1000n,
      "Math.random": () => loop.random(),
      "crypto.randomUUID": () => `${hex(8)}-${hex(4)}-4${hex(3)}-8${hex(3)}-${hex(12)}`,
    },
    defaultArguments: { "new Date": () => [now()] },
  };
}

/** As in Node.js, an invalid delay is one millisecond. */
const delayOf = (ms: unknown): number => (Number(ms) >= 1 && Number(ms) <= DELAY_MS_MAX ? Number(ms) : 1);

function virtualTimers(loop: ScriptLoop) {
  const cancels = new Map<number, () => void>();
  let lastId = 0;

  function start(name: string, callback: Callback, delayMs: number, args: unknown[]): object {
    if (typeof callback !== "function") throw new TypeError(`${name}: the callback must be a function`);
    // Real timers have positive ids.
    const id = --lastId;
    function fire(): void {
      if (name === "setInterval") arm();
      callback(...args);
    }
    function arm(): object {
      cancels.get(id)?.();
      cancels.set(id, loop.setTimer(`${name}(${delayMs} ms)`, callSubstitute, delayMs, fire));
      return handle;
    }
    const handle: object = {
      ref: () => handle,
      unref: () => handle,
      hasRef: () => true,
      refresh: () => (cancels.has(id) ? arm() : handle),
      close: () => clear(id),
      [Symbol.dispose]: () => clear(id),
      [Symbol.toPrimitive]: () => id,
    };
    return arm();
  }

  function clear(handle: number | NodeJS.Timeout | undefined): void {
    const id = Number(handle);
    if (id > 0) clearRealTimer(handle);
    cancels.get(id)?.();
    cancels.delete(id);
  }

  return {
    setTimeout: (callback: Callback, ms?: number, ...args: unknown[]) =>
      start("setTimeout", callback, delayOf(ms), args),
    setInterval: (callback: Callback, ms?: number, ...args: unknown[]) =>
      start("setInterval", callback, delayOf(ms), args),
    setImmediate: (callback: Callback, ...args: unknown[]) => start("setImmediate", callback, 0.001, args),
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear,
  };
}

function wait(loop: ScriptLoop, ms: number, value: unknown, { signal }: Abortable = {}): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const cancel = loop.setTimer(`setTimeout(${ms} ms)`, callSubstitute, ms, () => {
      signal?.removeEventListener("abort", abort);
      resolve(value);
    });
    function abort(): void {
      cancel();
      const error = new Error("The operation was aborted", { cause: signal?.reason });
      reject(Object.assign(error, { name: "AbortError", code: "ABORT_ERR" }));
    }
    if (signal?.aborted === true) abort();
    else signal?.addEventListener("abort", abort, { once: true });
  });
}

/** A clock that shows the true virtual time, whatever faults do to the clocks of machines. */
export function virtualClock(loop: ScriptLoop): Clock {
  const nowMs = (): number => loop.kernel.nowUs / 1000;
  function arm(track: Track, atMs: number, ring: () => void): () => void {
    const delayMs = atMs - nowMs() - (track === "wall" ? WALL_START_MS : 0);
    return loop.setTimer("a timer of sim.clock", arm, delayMs, ring);
  }
  return createClock<{ ring: () => void; cancel: () => void }>(
    {
      now: () => ({ wallMs: (WALL_START_MS + nowMs()) as Millis, monoMs: nowMs() as Millis }),
      start: (track, atMs, ring) => ({ ring, cancel: arm(track, atMs, ring) }),
      restart: (timer, atMs) => void (timer.cancel = arm("mono", atMs, timer.ring)),
      stop: (timer) => timer.cancel(),
      noWait: (caller) => loop.kernel.goOn(caller),
    },
    {
      lateTicks: "skip",
      emit(event) {
        if (event.type === "time:interval:error") loop.fail(event.error);
      },
    },
  );
}
