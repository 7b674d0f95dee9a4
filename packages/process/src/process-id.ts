/**
 * Process identifiers. They are deterministic: each supervisor has a counter, and unsupervised processes
 * share one per clock.
 */
import type { Clock } from "@phyxius/clock";

export type ProcessId = string & { readonly __brand: "ProcessId" };

export type GenerateProcessId = (name: string) => ProcessId;

let standaloneCount = 0;

/** Casts the text to a `ProcessId`. If no text is given, generates an id that no supervisor uses. */
export function createProcessId(value?: string): ProcessId {
  return (value ?? `process-standalone-${++standaloneCount}`) as ProcessId;
}

/** Generates ids such as `name-1`. All names share one counter, so the number alone identifies a process. */
export function createProcessCounter(): GenerateProcessId {
  let count = 0;
  return (name) => `${name}-${++count}` as ProcessId;
}

const counters = new WeakMap<Clock, GenerateProcessId>();

export function processCounterOf(clock: Clock): GenerateProcessId {
  let counter = counters.get(clock);
  if (counter === undefined) counters.set(clock, (counter = createProcessCounter()));
  return counter;
}
