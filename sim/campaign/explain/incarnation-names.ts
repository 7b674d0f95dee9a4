import type { TraceEvent } from "../../engine/kernel/trace-sink.ts";
import { valueAt } from "../../engine/plan/load/load-issues.ts";

/**
 * Gives short names to the 16-digit incarnation numbers that nodes derive from their clocks: `n4@2` is the
 * second boot of n4. A new incarnation without a reboot gets a prime, as in `n4@2'`.
 */
export function incarnationNames(events: readonly TraceEvent[]): Record<string, string> {
  const names: Record<string, string> = {};
  const nextName = new Map<string | null, string>();
  for (const { kind, machine, data } of events) {
    if (kind === "machine.boot")
      nextName.set(machine, `${machine}@${String(valueAt(data, ["incarnation"]))}`);
    if (kind !== "net.send") continue;
    const number = String(valueAt(data, ["message", "incarnation"]));
    const name = nextName.get(machine);
    if (name === undefined) continue;
    const isNew = /^\d{16}$/.test(number) && names[number] === undefined;
    if (isNew) names[number] = name;
    if (isNew || name === `${machine}@${number}`) nextName.set(machine, `${name}'`);
  }
  return names;
}
