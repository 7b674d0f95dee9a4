import { NotSupportedError } from "./errors.ts";

/**
 * Makes Keyv reject a cache or a namespace as its store, where it would return wrong results. Keyv checks
 * that a store has `clear`, and then calls its `on`. The added methods are not enumerable, so a copy of the
 * object needs another call of this function.
 */
export function withKeyvGuard<Api extends object>(api: Api): Api {
  for (const [name, value] of Object.entries({ on, clear })) {
    if (!(name in api)) Object.defineProperty(api, name, { value, writable: true, configurable: true });
  }
  return api;
}

function on(): never {
  throw new NotSupportedError(
    "a cache or a namespace is neither a Keyv store nor an event emitter. For Keyv, import KeyvPhyxius from " +
      '"phyxius-cache/keyv" or "cache-sim/keyv", and pass { store: new KeyvPhyxius(cache) }. For events, ' +
      "call cache.subscribe()",
  );
}

function clear(): never {
  throw new NotSupportedError("only a namespace can be cleared; call cache.namespace(name).clear()");
}
