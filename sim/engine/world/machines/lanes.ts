import { finalize, mixString } from "../../kernel/mix.ts";
import { machineLane } from "../network/transit.ts";

const HASHED = 0x1000000;

/**
 * Assigns each machine its lane, the number that tags its events in the kernel. The identities of timers and
 * their random choices contain this number, so it depends only on the machine's name. Adding or removing a
 * machine then leaves the other lanes unchanged. `n7` has lane 7.
 *
 * @returns unique lanes from 1 to 2 ** 26 - 1
 */
export function lanesOf(machines: readonly string[]): ReadonlyMap<string, number> {
  const lanes = new Map<string, number>();
  const taken = new Set<number>();
  for (const machine of machines) {
    let lane = numberOf(machine) ?? HASHED + (finalize(mixString(0, machine)) % HASHED);
    while (taken.has(lane)) lane++;
    taken.add(lane);
    lanes.set(machine, lane);
  }
  return lanes;
}

/**
 * @returns a function that maps a lane number to its machine, or to null for events that belong to no machine
 */
export function machinesByLane(machines: readonly string[]): (lane: number) => string | null {
  const byLane = new Map([...lanesOf(machines)].map(([machine, lane]) => [lane, machine]));
  return (lane) => byLane.get(machineLane(lane)) ?? null;
}

function numberOf(machine: string): number | null {
  const digits = /^n([1-9]\d{0,6})$/.exec(machine)?.[1];
  return digits === undefined ? null : Number(digits);
}
