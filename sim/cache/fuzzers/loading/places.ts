/** Where a fuzzer keeps its keys. Calls take other ways in a namespace, and others again once it has been cleared. */
import type { Cache, KeyedOperations, Namespace } from "../../../../src/index.ts";
import { API_NAMESPACE } from "../../workload/api/api-call.ts";
import { oneOf, type RandomInt } from "../harness/random.ts";

/** It owns no key, so it must ask others for everything. */
export const GUEST = "guest";
export const WITH_GUEST = { nodes: ["a", "b", "c", GUEST], members: ["a", "b", "c"] };

export interface Place {
  /** For messages. */
  readonly text: string;
  /** The name of the namespace, if it is one. */
  readonly name: string | undefined;
  /** Always the same object for the same node, since each object has its own statistics. */
  readonly at: (cache: Cache) => KeyedOperations;
}

export interface NamedPlace extends Place {
  readonly name: string;
  readonly at: (cache: Cache) => Namespace;
}

export const NO_NAMESPACE: Place = { text: "no namespace", name: undefined, at: (cache) => cache };

export function namespaceOf(name: string): NamedPlace {
  const parts = new Map<Cache, Namespace>();
  function at(cache: Cache): Namespace {
    const part = parts.get(cache) ?? cache.namespace(name);
    parts.set(cache, part);
    return part;
  }
  return { text: `the namespace "${name}"`, name, at };
}

/** Clears the namespace up to twice, mostly once or more. */
export async function drawNamespace(pick: RandomInt, caches: readonly Cache[]): Promise<NamedPlace> {
  const place = namespaceOf(`${API_NAMESPACE} ${pick(1_000_000)}`);
  const clearings = oneOf(pick, [0, 1, 1, 2]);
  for (let done = 0; done < clearings; done++) await place.at(oneOf(pick, caches)).clear();
  return { ...place, text: `${place.text} after ${clearings} clearings` };
}

export async function drawPlace(pick: RandomInt, caches: readonly Cache[]): Promise<Place> {
  return pick(3) === 0 ? NO_NAMESPACE : drawNamespace(pick, caches);
}
