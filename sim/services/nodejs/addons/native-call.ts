/**
 * Calls a native addon. Virtual time stops while the addon's threads work, and the result arrives in the next
 * event loop turn.
 */
import { createHook } from "node:async_hooks";
import { isPromise } from "node:util/types";
import { nextTurn, type ProgramInstance } from "../program-instance.ts";
import { UnsimulatedError } from "../unsimulated-error.ts";
import { afterHold } from "../work/held-work.ts";
import { realWork } from "../work/real-work.ts";

export type Native = (...args: unknown[]) => unknown;

/**
 * The real-time limit for an addon call. An addon that takes longer is assumed to be waiting for something
 * external.
 */
const WORK_S_MAX = 60;

const [setTimeoutNow, clearTimeoutNow] = [setTimeout, clearTimeout];

/** Counts new async resources. An addon creates one only if it is going to call back from another thread. */
let resourceCount = 0;
const resources = createHook({ init: (_id, type) => void (type !== "PROMISE" && resourceCount++) });

export function callNative(
  instance: ProgramInstance,
  name: string,
  call: Native,
  args: readonly unknown[],
): unknown {
  const at = args.findLastIndex((each) => typeof each === "function");
  const result = at < 0 ? call(...args) : callWithCallback(instance, name, call, args, at);
  if (!isPromise(result)) return result;
  return new Promise((resolve) => afterNative(instance, name, result, () => resolve(result)));
}

function callWithCallback(
  instance: ProgramInstance,
  name: string,
  call: Native,
  args: readonly unknown[],
  at: number,
): unknown {
  const callback = args[at] as Native;
  /**
   * Postpones a call of the program's callback. Set only while the addon's asynchronous result is pending.
   */
  let defer: ((notify: () => void) => void) | null = null;
  let wasCalled = false;
  function onResult(this: unknown, ...results: unknown[]): unknown {
    wasCalled = true;
    if (defer !== null) return defer(() => void callback.apply(this, results));
    return instance.isOver ? undefined : callback.apply(this, results);
  }

  const before = resourceCount;
  let result: unknown;
  resources.enable();
  try {
    // Use a proxy, because the callback may be a class that the addon constructs.
    result = call(
      ...args.with(
        at,
        new Proxy(callback, {
          apply: (_callback, self, results: unknown[]) => onResult.apply(self, results),
        }),
      ),
    );
  } finally {
    resources.disable();
  }
  if (wasCalled || resourceCount === before || isPromise(result)) return result;
  const notifications: (() => void)[] = [];
  const done = new Promise((resolve) => (defer = (notify) => resolve(notifications.push(notify))));
  afterNative(instance, name, done, () => {
    defer = null;
    for (const notify of notifications) notify();
  });
  return result;
}

function afterNative(
  instance: ProgramInstance,
  name: string,
  work: Promise<unknown>,
  notify: () => void,
): void {
  let isDone = false;
  void realWork(
    () =>
      new Promise<void>((resolve) => {
        const timer = setTimeoutNow(resolve, WORK_S_MAX * 1000);
        const done = (): void => {
          isDone = true;
          clearTimeoutNow(timer);
          resolve();
        };
        work.then(done, done);
      }),
  );
  instance.hold(1);
  const finish = (): void => {
    instance.hold(-1);
    if (!isDone) {
      const hint = `it gave no result within ${WORK_S_MAX} s; substitute its package with the option replace`;
      instance.refuse(new UnsimulatedError(name, hint));
    }
    notify();
  };
  afterHold(instance, "thread", () => void nextTurn(instance, finish));
}
