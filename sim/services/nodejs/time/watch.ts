/**
 * The clock of a machine, as its program sees it. Work takes no time, but a program may look at the clock again and again until some time has
 * passed. Then time goes on for it, and its machine does nothing else meanwhile.
 */
import type { MachineEnv } from "../../../engine/world/machines/machine-env.ts";

type Instant = ReturnType<MachineEnv["timers"]["now"]>;

export interface Watch {
  now(): Instant;
  /** For the program itself. */
  look(): Instant;
  /** When the next turn of the event loop begins: at once, unless the program does nothing but turn, until something has happened. */
  turnMs(): number;
  /** The program blocks until this time. */
  skipTo(monoMs: number): void;
}

/** So often no program looks at one moment, unless it waits. */
const LOOKS_MAX = 100_000;
const STEP_US = 100;
/** So many turns no program takes at one moment, unless it waits. */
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
