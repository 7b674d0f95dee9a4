import type { Effect, OperationKind } from "../../engine/contract/history.ts";
import type { OperationAnswer, OperationRequest } from "../../engine/contract/workload.ts";

/** A request of a client to the cache. */
export interface CacheRequest extends OperationRequest {
  readonly kind: OperationKind;
  readonly value: string | null;
  readonly ttlMs: number | null;
  /**
   * For compareAndSet: the version to replace, from an earlier answer to this client. Null if it knows none.
   * The node then looks the key up and returns its version.
   */
  readonly expected?: string | null;
  /** For compareAndSet: the value with that version. */
  readonly replaces?: string | null;
  /** For getOrLoad: loads the value if the system asks for it. It may be called once. */
  readonly loader?: Loader;
}

/** A client's loader. It takes its time on the machine's own clock and returns the value. */
export interface Loader {
  readonly lastsMs: number;
  /** How long the system may wait for a load of the key on another machine. 0 for not at all. */
  readonly waitForOthersMs?: number | undefined;
  /** Call these when the loader begins and ends, so that the run records the interval. */
  readonly began: () => void;
  readonly ended: () => void;
}

export interface CacheAnswer extends OperationAnswer {
  /**
   * For get: the value, or null for a miss. For operations with the effect `found`: the value that they
   * found. Otherwise null.
   */
  readonly value: string | null;
  /** What the operation did, if it ended `ok` and its kind allows several effects. */
  readonly effect?: Effect;
  /** The version of the present value, if the answer contains it. A later compareAndSet needs it. */
  readonly version?: string | null;
}
