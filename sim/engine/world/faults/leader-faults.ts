/**
 * Implements faults that target the leader (`among: leader`). The leader is known only during the run, so the
 * plan names a placeholder machine. When the fault begins, the placeholder and the actual leader are swapped
 * in the fault's fields.
 */
import { machinesAt, type Places } from "../network/places.ts";
import type { FaultWindow } from "./fault-kind.ts";
import type { AmongSpec } from "./fault-places.ts";

const LEADER = "leader";

/** Whether a fault targets the leader. A machine or zone that is really named `leader` takes precedence. */
export function aimsAtLeader({ among }: AmongSpec, places: Places): boolean {
  return among?.length === 1 && among[0] === LEADER && machinesAt(places, among).length === 0;
}

/**
 * Resolves a fault that targets the leader, by swapping its placeholder machine with `machine`, the actual
 * leader.
 */
export function withLeader<Fault extends FaultWindow>({ leader, ...fault }: Fault, machine: string): Fault {
  const placeholder = leader?.placeholder;
  function swap(value: unknown): unknown {
    if (Array.isArray(value)) return value.map(swap);
    if (typeof value === "object" && value !== null)
      return Object.fromEntries(
        Object.entries(value).map(([name, field]) => [name, name === "kind" ? field : swap(field)]),
      );
    return value === placeholder ? machine : value === machine ? placeholder : value;
  }
  return swap(fault) as Fault;
}
