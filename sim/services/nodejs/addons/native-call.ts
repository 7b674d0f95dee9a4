/** One call of an addon. Virtual time stands still while its threads work, and the program gets the result in the next turn. */
import { createHook } from "node:async_hooks";
import { isPromise } from "node:util/types";
import { nextTurn, type ProgramInstance } from "../program-instance.ts";
import { UnsimulatedError } from "../unsimulated-error.ts";
import { afterHold } from "../work/held-work.ts";
import { realWork } from "../work/real-work.ts";

export type Native = (...args: unknown[]) => unknown;

/** In real time. An addon that takes longer waits for something. */
const WORK_S_MAX = 60;

const [setTimeoutNow, clearTimeoutNow] = [setTimeout, clearTimeout];

/** An addon that is going to call back from another thread makes an asynchronous resource. One that only stores a callback does not. */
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
  /** Set while the result is awaited. */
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
    // It may be a class, which the addon constructs.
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
