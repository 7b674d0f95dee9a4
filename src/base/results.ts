import type { CacheError } from "./errors.ts";
import type { HitSource } from "./observe/events.ts";

/** A value that was found. */
interface FoundValue<T> {
  readonly value: T;
  /** Where the value came from: this node's own store (`local`), or another node (`remote`). */
  readonly source: HitSource;
  /** Identifies the write of the value. Null if the policy has no versions. */
  readonly version: string | null;
}

export interface Hit<T> extends FoundValue<T> {
  readonly status: "hit";
  /** Only for a near copy: the value may have been replaced at most this long ago. */
  readonly staleMsMax?: number | undefined;
}

/** An expired value that is being loaded again. */
export interface Stale<T> extends FoundValue<T> {
  readonly status: "stale";
}

/** The result of a compare-and-set. */
export type Swap<T = unknown> =
  | {
      readonly isSet: true;
      /** The version of the new value. */
      readonly version: string | null;
    }
  /** The key had a different version, so nothing was changed. */
  | {
      readonly isSet: false;
      /** The present version. Null if there is no value. */
      readonly version: string | null;
      /** The value of that version, for another attempt without a read. Undefined if there is none. */
      readonly value: T | undefined;
    };

/**
 * The result of a look-up. `miss` means that there is no value. `unavailable` means that this is not known.
 */
export type Lookup<T = unknown> =
  | Hit<T>
  | { readonly status: "miss" }
  /** A loader recently found that there is no value. */
  | { readonly status: "negative" }
  | { readonly status: "unavailable"; readonly error: CacheError };

/** The result of a look-up that may load. */
export type Loaded<T = unknown> =
  | Hit<T>
  | Stale<T>
  | {
      readonly status: "loaded";
      readonly value: T;
      /** False if the cache could not store the value, or not without the risk of replacing a newer one. */
      readonly isStored: boolean;
    }
  /** There is no value: the loader found this now or recently. */
  | { readonly status: "negative" };

export function endOf(status: Lookup["status"] | Loaded["status"]): "hits" | "misses" | "getErrors" {
  if (status === "hit" || status === "stale") return "hits";
  return status === "unavailable" ? "getErrors" : "misses";
}
