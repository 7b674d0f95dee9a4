/** The `Cache` that `sim.node()` returns. It forwards to whichever incarnation of the node is running. */
import type { Cache } from "../../../src/index.ts";
import type { Namespace } from "../../../src/operations/namespace.ts";
import { memoized } from "../../engine/kernel/collections.ts";
import type { Methods } from "./perform-call.ts";
import type { CacheCalls } from "./cache-calls.ts";
import type { ScriptCluster } from "./script-cluster.ts";

type SyncMethod = {
  [Name in keyof Cache]: Cache[Name] extends (...args: never[]) => infer Result
    ? Result extends Promise<unknown>
      ? never
      : Name
    : never;
}[keyof Cache];

/** These return at once, and are not part of the history. */
const SYNCHRONOUS: Readonly<Record<SyncMethod, true>> = {
  namespace: true,
  peek: true,
  onAsk: true,
  members: true,
  getStats: true,
  getUsage: true,
  getAuditLog: true,
  subscribe: true,
  getStateSnapshot: true,
};

export function nodeHandle(machine: string, cluster: ScriptCluster, calls: CacheCalls): Cache {
  function forward<Api extends object>(namespace: string | null, partOf: (cache: Cache) => Api): Api {
    const target = (): Methods => partOf(cluster.cacheOn(machine)) as Methods;
    const last = (): Api => partOf(cluster.lastCacheOn(machine));
    const handle: Record<string, unknown> = {};
    for (const [method, member] of Object.entries(last())) {
      const call = (...args: unknown[]): unknown =>
        Object.hasOwn(SYNCHRONOUS, method)
          ? target()[method]?.(...args)
          : calls.call({ machine, namespace, method, args, target }, call);
      if (typeof member === "function") handle[method] = call;
      else
        Object.defineProperty(handle, method, { enumerable: true, get: () => last()[method as keyof Api] });
    }
    return handle as Api;
  }

  return Object.assign(
    forward(null, (cache) => cache),
    {
      namespace(name: string): Namespace {
        const parts = new WeakMap<Cache, Namespace>();
        return forward(name, (cache) => memoized(parts, cache, () => cache.namespace(name)));
      },
    },
  );
}
