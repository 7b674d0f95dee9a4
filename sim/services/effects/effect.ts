/** Effects are all that outlasts a request: rows, documents, keys, files, objects, mails, and calls to external services. */
import type { Data } from "../../engine/contract/history.ts";
import type { StoredState } from "./stored-state.ts";

/** A row that has appeared or disappeared. An update is one of each, with the same key. */
export interface Effect {
  /** The service that stores it, such as `db`. */
  readonly machine: string;
  /** A table or a collection, a pattern of keys such as `product:*`, a folder, a bucket, `mails`, or a route such as `POST /charges`. */
  readonly table: string;
  readonly row: Readonly<Record<string, Data>>;
  /** The fields that identify a row in its table. Empty if none do. */
  readonly keyFields: readonly string[];
  /** How many such rows have appeared. Negative if they have disappeared. */
  readonly count: number;
  /** True for what expires by itself, such as a key with a TTL. */
  readonly isTemporary?: boolean;
}

/** The effects of a whole system. Call it between the events of a run, one method at a time. */
export interface SystemEffects {
  /** What has been committed since the last call, without what cancels out. */
  take(): Promise<Effect[]>;
  /**
   * Reverts these, which are the latest that `take` has returned. Programs keep running, and the next `take` does not report it.
   *
   * @returns false if that is impossible, as while a transaction holds a lock. Then only `reboot` helps
   */
  undo(effects: readonly Effect[]): Promise<boolean>;
  /** Sets the wall clocks, and makes these rows the only ones of their tables. The next `take` reports it. @throws Error */
  load(state: StoredState): Promise<void>;
  /** Names the data whose changes `take` cannot see, such as `large objects on db`. */
  uncaptured(): Promise<string[]>;
  /** Gives each sequence a range of its own from 100,000 on, so that the value of a new id tells its table. */
  separateIds(): Promise<void>;
  /**
   * Kills the user's programs and those of the clients, puts all stored state and all sequences back to where they were when
   * watching began, and starts the programs again. The next `take` includes what they store while they start.
   *
   * @param atUs they stay down until then
   */
  reboot(atUs?: number): Promise<void>;
  /** Kills the user's programs, and starts them again on what is stored. Clients keep their sessions. */
  restartPrograms(): Promise<void>;
}

/** Adds up the effects of equal rows, in the order of their first occurrence. */
export function netOf<T extends Effect>(effects: readonly T[]): T[] {
  const sums = new Map<string, T>();
  for (const effect of effects) {
    const identity = JSON.stringify([effect.machine, effect.table, effect.row]);
    const before = sums.get(identity);
    sums.set(identity, before === undefined ? effect : { ...before, count: before.count + effect.count });
  }
  return [...sums.values()].filter(({ count }) => count !== 0);
}
