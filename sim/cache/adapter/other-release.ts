/** Another release of the cache. This uses only what its package exports, like a program that runs on it. */
import * as present from "../../../src/index.ts";
import { type Cache, CacheError, type CacheOptions, type Policy } from "../../../src/index.ts";
import { isSubjectFile } from "../../engine/contract/subject-file.ts";
import { isSameSubject } from "../../engine/contract/subject-text.ts";
import { ReleaseError } from "../../engine/contract/release.ts";
import type { LoadedRelease } from "../../engine/contract/system.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";

/** How to start a node. */
export interface Starts {
  /** The serializer that these functions give to a node. The checks need it to read what the node stores. */
  readonly serializer?: CacheOptions["serializer"];
  readonly createCache: (options: CacheOptions) => Cache;
  readonly openCache: (options: CacheOptions) => Promise<Cache>;
}

/** The most incarnations that may begin within a millisecond. */
const INCARNATIONS_PER_MS = 1024;

interface Exports extends Starts {
  readonly CacheError: typeof CacheError;
  readonly policies: readonly Policy[];
}

/** Returns how to start a node on a machine. */
export type StartsOn = (machine: Pick<MachineEnv, "incarnation" | "clock">) => Starts;

/**
 * How to start nodes in a cluster of several releases, as docs/upgrading.md describes it. Nodes of
 * earlier releases must be told that they have lived before. If they cannot know their incarnation number, it
 * is computed from the time, like the present release does.
 *
 * @param findsOut whether a node without a journal finds out by itself
 */
export function amongReleases({ createCache, openCache }: Starts, findsOut: boolean): StartsOn {
  return ({ clock, incarnation }) => {
    const nextIncarnation = (): number => Math.trunc(clock.now().wallMs) * INCARNATIONS_PER_MS;
    return {
      createCache: (options) =>
        findsOut || incarnation === 1
          ? createCache(options)
          : createCache({ ...options, start: "rejoin", incarnation: nextIncarnation() }),
      async openCache(options) {
        try {
          return await openCache({ ...options, incarnation: undefined });
        } catch (error) {
          if (!(error instanceof CacheError)) throw error;
          // There is no journal, or it has lost the number.
          return openCache({ ...options, incarnation: nextIncarnation() });
        }
      },
    };
  };
}

/**
 * How to start nodes of another release.
 *
 * @param policy the policy of the present release; a user's own policy is the same in all releases
 * @throws ReleaseError if it is no release of the cache or lacks the policy
 */
export function startsOf({ path, module }: LoadedRelease, policy: Policy): StartsOn {
  const { createCache, openCache, policies, CacheError: OwnError } = exportsOf(path, module);
  if (OwnError !== CacheError) recognizeErrors(module);

  const { name } = policy;
  const own = isSubjectFile(name) ? policy : policies.find((each) => isSameSubject(each.name, name));
  if (own === undefined) throw new ReleaseError(`${path}: this release has no policy "${name}"`);
  const starts: Starts = {
    createCache: (options) => createCache({ ...options, policy: own }),
    openCache: (options) => openCache({ ...options, policy: own }),
  };
  return amongReleases(starts, false);
}

type ErrorClass = abstract new (...args: never) => Error;

/** The classes of other releases, by that of this release. */
const counterparts = new Map<ErrorClass, Set<ErrorClass>>();

/** Lets code that checks for errors of the cache, as clients do, recognize those of another release too. */
function recognizeErrors(module: object): void {
  for (const [name, own] of Object.entries(present)) {
    if (!isErrorClass(own)) continue;
    const other = (module as Readonly<Record<string, unknown>>)[name];
    const others = counterparts.get(own) ?? new Set();
    if (isErrorClass(other)) others.add(other);
    counterparts.set(own, others);
    // A class would inherit this from its base, so each gets its own, even if the other release lacks it.
    Object.defineProperty(own, Symbol.hasInstance, {
      configurable: true,
      value: (error: unknown) =>
        [own, ...others].some((each) => Function.prototype[Symbol.hasInstance].call(each, error)),
    });
  }
}

function isErrorClass(value: unknown): value is ErrorClass {
  return typeof value === "function" && value.prototype instanceof Error;
}

function exportsOf(path: string, module: object): Exports {
  const { createCache, openCache, CacheError: OwnError, policies } = module as Partial<Exports>;
  const isCache = [createCache, openCache, OwnError].every((part) => typeof part === "function");
  if (isCache && Array.isArray(policies)) return module as Exports;
  throw new ReleaseError(`${path}: expected a release of cache-sim, and it exports something else`);
}
