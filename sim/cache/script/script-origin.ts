/** The origin as a script sees it: a key-value database whose queries queue and take time. */
import { valueText } from "../../campaign/script/timeline.ts";
import { optionsGiven } from "../../engine/plan/given.ts";
import { shown } from "../../engine/plan/load/load-problem.ts";
import type { Origin, OriginFailure } from "../../engine/world/origin/origin.ts";
import type { ScriptRun } from "../../campaign/script/script-target.ts";
import type { QueryOptions, SimOrigin } from "./sim.ts";

const REASONS: Readonly<Record<OriginFailure, string>> = {
  "origin-down": "the origin is down",
  "origin-overloaded": "the origin's queue is full",
};

/** An error takes time to arrive, so that the shortest outage has ended before the script retries. */
const ERROR_MS = 0.002;

interface Work {
  readonly onStart?: () => void;
  readonly args?: readonly unknown[];
  readonly commit: () => unknown;
}

export function createScriptOrigin(run: ScriptRun): SimOrigin {
  const { loop, calls } = run;
  const given = run.simulation.world.origin;
  const data = new Map<string, unknown>();

  function origin(): Origin {
    if (given !== undefined) return given;
    throw new RangeError(
      'sim.origin: pass an origin to simulate(), such as origin: { concurrency: 10, serviceTime: "10ms" }',
    );
  }

  function query(
    name: "get" | "set" | "delete",
    key: string,
    options: QueryOptions | undefined,
    { commit, args = [], ...work }: Work,
  ): Promise<void> {
    const method = `sim.origin.${name}`;
    calls.requireOpen(method);
    if (typeof key !== "string") throw new RangeError(`${method}: expected a key, got ${shown(key)}`);
    const { signal } = optionsGiven(method, options, { signal: true });
    signal?.throwIfAborted();
    const { arrivalsUs } = origin();
    const step = loop.begin(`${method}(${shown(key)})`, handle[name]);
    const details = `${method}(${[key, ...args].map(valueText).join(", ")})`;
    const progress = calls.announce(step, details, { isRead: name === "get" });
    progress.tracked.keys = [`origin ${key}`];
    const errorOf = (code: OriginFailure): Error =>
      Object.assign(new Error(`${step.what}: ${REASONS[code]}`), { code });
    return new Promise((resolve, reject) => {
      function fail(error: Error, isRejected: boolean): void {
        loop.end(step);
        progress.ended({ error }, isRejected);
        reject(error);
      }
      function failSoon(code: OriginFailure, isRejected: boolean): void {
        loop.schedule(ERROR_MS, () => {
          if (!loop.isOver) fail(errorOf(code), isRejected);
        });
      }
      const respond = (value: unknown): void => progress.afterStall("response", () => deliver(value));
      function deliver(value: unknown): void {
        loop.end(step);
        progress.ended({ value });
        const lateUs = calls.lateResultUs(step, progress);
        if (lateUs === 0) resolve();
        else loop.setTimer(step.what, handle[name], lateUs / 1000, resolve);
      }
      const submit = (): (() => void) =>
        origin().submit({
          id: `script#${arrivalsUs.length + 1}`,
          ...work,
          onEnd(failure) {
            signal?.removeEventListener("abort", abort);
            if (loop.isOver) return;
            if (failure !== null) return failSoon(failure, true);
            const value = commit();
            if (isAborted) return;
            if (!progress.beforeResponse()) return respond(value);
            loop.schedule(0, () => {
              if (loop.isOver) return;
              if (isOriginDown(run)) failSoon("origin-down", false);
              else respond(value);
            });
          },
        });
      let isAborted = false;
      let abandon: (() => void) | undefined;
      progress.afterStall("before", () => {
        if (!isAborted) abandon = submit();
      });
      function abort(): void {
        isAborted = true;
        abandon?.();
        fail(signal?.reason as Error, false);
      }
      signal?.addEventListener("abort", abort, { once: true });
    });
  }

  const handle: SimOrigin = {
    data,
    async get<T>(key: string, options?: QueryOptions) {
      let value: unknown;
      await query("get", key, options, { onStart: () => (value = data.get(key)), commit: () => value });
      return structuredClone(value) as T | undefined;
    },
    async set(key, value, options) {
      const copy = structuredClone(value);
      await query("set", key, options, { args: [copy], commit: () => void data.set(key, copy) });
    },
    async delete(key, options) {
      await query("delete", key, options, { commit: () => void data.delete(key) });
    },
    stats: () => ({ queries: origin().arrivalsUs.length, ...origin().levels() }),
  };
  return handle;
}

/**
 * Whether the origin database is in an outage that makes queries fail, as opposed to hang. If an outage
 * begins right after a commit, the response to that query is lost.
 */
function isOriginDown({ faults, simulation }: ScriptRun): boolean {
  const nowMs = simulation.kernel.nowUs / 1000;
  return faults.all.some(
    (fault) =>
      fault.kind === "origin-outage" &&
      fault.queries !== "hang" &&
      fault.startMs <= nowMs &&
      nowMs < fault.endMs,
  );
}
