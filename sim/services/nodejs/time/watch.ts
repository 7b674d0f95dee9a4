/**
 * The clock that a program sees. Computation normally takes no virtual time, but a program may busy-wait by
 * polling the clock. In that case time advances for the program, and its machine stays busy meanwhile.
 */
import type { MachineEnv } from "../../../engine/world/machines/machine-env.ts";

type Instant = ReturnType<MachineEnv["timers"]["now"]>;

export interface Watch {
  now(): Instant;
  /** Reads the clock on behalf of the program. Unlike `now`, this counts toward busy-wait detection. */
  look(): Instant;
  /** Returns when the next event loop turn starts: now, or slightly later if the program is busy-waiting. */
  turnMs(): number;
  /** Blocks the program until the given time. */
  skipTo(monoMs: number): void;
}

/** A program that reads the clock more often than this at one instant is assumed to be busy-waiting. */
const LOOKS_MAX = 100_000;
const STEP_US = 100;
/** A program that runs more event loop turns than this at one instant is assumed to be busy-waiting. */
const TURNS_MAX = 10_000;
const TURN_US = 10;

export function createWatch(machine: MachineEnv): Watch {
  const { timers } = machine;
  let atMs = -1;
  let looks = 0;
  let aheadUs = 0;
  let turnsAtUs = -1;
  let turns = 0;

  const now = (): Instant => {
    const instant = timers.now();
    if (instant.monoMs !== atMs) {
      atMs = instant.monoMs;
      looks = 0;
      aheadUs = 0;
    }
    if (aheadUs === 0) return instant;
    const aheadMs = aheadUs / 1000;
    return { wallMs: instant.wallMs + aheadMs, monoMs: instant.monoMs + aheadMs } as Instant;
  };

  return {
    now,
    look() {
      const instant = now();
      if (++looks <= LOOKS_MAX) return instant;
      aheadUs += STEP_US;
      machine.keepBusy(aheadUs);
      return now();
    },
    skipTo(monoMs) {
      const skippedUs = Math.round((monoMs - now().monoMs) * 1000);
      if (skippedUs <= 0) return;
      aheadUs += skippedUs;
      machine.keepBusy(aheadUs);
    },
    turnMs() {
      const { monoMs } = now();
      const atUs = Math.round(monoMs * 1000);
      if (atUs !== turnsAtUs) turns = 0;
      turnsAtUs = atUs;
      if (++turns <= TURNS_MAX) return monoMs;
      turnsAtUs += TURN_US;
      return turnsAtUs / 1000;
    },
  };
}
