/**
 * Delays an idle server's periodic work. Redis wakes ten times a second, so an idle day would take 864,000
 * events. After a minute without traffic, it wakes only every ten seconds. Expiry notifications and the
 * timeouts of long blocking commands can be late by that much. Reads still see exact TTLs.
 */
import type { SleepSchedule } from "./idle-sleep.ts";
import type { ServerProcess } from "./server-process.ts";

const AFTER_TRAFFIC_US = 60_000_000;
const TICK_US = 10_000_000;

export function createSlowTicks(process: Pick<ServerProcess, "monoUs" | "deadlineUs">): SleepSchedule {
  let awakeUntilUs = 0;
  function stayAwake(durationUs = AFTER_TRAFFIC_US): void {
    awakeUntilUs = Math.max(awakeUntilUs, process.monoUs + durationUs);
  }
  return {
    get wakeUs() {
      const { monoUs, deadlineUs } = process;
      return deadlineUs <= awakeUntilUs ? deadlineUs : Math.max(deadlineUs, monoUs + TICK_US);
    },
    requested: () => stayAwake(),
    settled: () => stayAwake(),
    stayAwake,
  };
}
