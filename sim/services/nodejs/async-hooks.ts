import asyncHooks, { AsyncLocalStorage } from "node:async_hooks";
import { changedModule } from "./changed-module.ts";
import { type ProgramInstance, runningInstance } from "./program-instance.ts";

/**
 * `node:async_hooks` of one instance. Node keeps each storage that is in use, and each makes all promises dearer, also those of later
 * instances. So they end with the instance.
 */
export function createAsyncHooks(instance: ProgramInstance): typeof asyncHooks {
  class OwnAsyncLocalStorage<Store> extends AsyncLocalStorage<Store> {
    constructor(...options: ConstructorParameters<typeof AsyncLocalStorage<Store>>) {
      super(...options);
      instance.atEnd(() => this.disable());
    }
  }

  /** It hears only of this program's resources. */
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
