import asyncHooks, { AsyncLocalStorage } from "node:async_hooks";
import { changedModule } from "./changed-module.ts";
import { type ProgramInstance, runningInstance } from "./program-instance.ts";

/**
 * `node:async_hooks` for a simulated program. Hooks and `AsyncLocalStorage` objects are disabled when the
 * program ends, because Node would keep them, and each one slows down every later promise.
 */
export function createAsyncHooks(instance: ProgramInstance): typeof asyncHooks {
  class OwnAsyncLocalStorage<Store> extends AsyncLocalStorage<Store> {
    constructor(...options: ConstructorParameters<typeof AsyncLocalStorage<Store>>) {
      super(...options);
      instance.atEnd(() => this.disable());
    }
  }

  /** Creates a hook whose callbacks fire only while this program is running. */
  function createHook(callbacks: asyncHooks.HookCallbacks): asyncHooks.AsyncHook {
    const own = (["init", "before", "after", "destroy", "promiseResolve"] as const).map((name) => {
      const callback: unknown = Reflect.get(callbacks, name);
      if (typeof callback !== "function") return [name, callback];
      return [
        name,
        (...args: unknown[]) => void (runningInstance() === instance && callback.apply(hook, args)),
      ];
    });
    const hook: asyncHooks.AsyncHook = asyncHooks.createHook(
      Object.fromEntries(own) as asyncHooks.HookCallbacks,
    );
    instance.atEnd(() => hook.disable());
    return hook;
  }

  return changedModule(asyncHooks, { createHook, AsyncLocalStorage: OwnAsyncLocalStorage });
}
