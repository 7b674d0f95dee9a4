/**
 * Builds the operations of a policy whose writes replace whole records, from the four steps that such a
 * policy implements.
 */
import type { Version } from "../base/version.ts";
import type { Operation } from "../replication/operation.ts";
import type { TtlClock } from "../storage/ttl/ttl-clock.ts";
import { buryByFill } from "./bury.ts";
import type { Found, PolicyNode } from "./policy.ts";
import { createTouches, type EndOf } from "./touches.ts";

export interface Coordinator {
  get(operation: Operation): Promise<Found | null>;
  /** Stores a value, or a tombstone if `value` is null. */
  write(operation: Operation, value: string | null, expireAtMs: number): Promise<void>;
  /**
   * Stores a loaded value (`PolicyNode.fill`) or, if `value` is null, the tombstone of an expired or evicted
   * value (`PolicyNode.bury`).
   */
  fill(operation: Operation, value: string | null, ttlMs: number, seen: Version | null): Promise<boolean>;
  /** Changes the expiry time of the current value. Returns false if there is none. */
  retime(operation: Operation, endOf: EndOf): Promise<boolean>;
}

export function operationsOf(coordinator: Coordinator, ttl: TtlClock): Omit<PolicyNode, "answer"> {
  const get = coordinator.get.bind(coordinator);
  const fill = coordinator.fill.bind(coordinator);
  return {
    get,
    set: (operation, value, ttlMs) => coordinator.write(operation, value, ttl.endMs(operation, ttlMs)),
    delete: (operation) => coordinator.write(operation, null, operation.startedMs),
    fill,
    bury: buryByFill(get, fill),
    ...createTouches(ttl, (operation, endOf) => coordinator.retime(operation, endOf)),
  };
}
