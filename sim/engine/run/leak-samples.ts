import type { Gauge } from "../contract/accounts.ts";
import type { SystemNode } from "../contract/system.ts";

/**
 * When machines are looked at, in milliseconds before the end of a quiet time. Background work holds something now and then, and
 * what stays is there each time.
 */
export const LEAK_SAMPLES_MS = [700, 410, 130, 0] as const;

/** The lowest level of all that a machine had left over at each look. */
export class LeakSamples {
  private readonly lowest = new Map<string, readonly Gauge[]>();

  look(machine: string, node: Pick<SystemNode, "leftovers"> | undefined): void {
    // Another look could only lower the levels.
    if (this.isClean(machine)) return;
    const now = node?.leftovers?.();
    if (now === undefined) return;
    const before = new Map(this.of(machine)?.map(({ name, level }) => [name, level]));
    this.lowest.set(
      machine,
      now.map(({ name, level, max }) => ({
        name,
        level: Math.min(level, before.get(name) ?? Infinity),
        max,
      })),
    );
  }

  private isClean(machine: string): boolean {
    const gauges = this.of(machine) ?? [];
    return gauges.length > 0 && gauges.every(({ level, max }) => level <= max);
  }

  /** Undefined for a machine that reports nothing. */
  of(machine: string): readonly Gauge[] | undefined {
    return this.lowest.get(machine);
  }
}
