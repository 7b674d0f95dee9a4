/** Calls that must end in time, on a machine that does not stand still meanwhile. */
import { type Clock, ms } from "@phyxius/clock";
import { endOf, must } from "../../workload/api/api-call.ts";

/** How often it is looked whether this machine stands still, and how late its timers may be. */
const LOOK_MS = 10;
const LATE_MS = 10;

/** A call has so much time for all that it does, however many keys it is about. */
export async function within<Result>(
  clock: Clock,
  deadlineMs: number,
  call: () => Promise<Result>,
): Promise<Result> {
  const fromMs = clock.now().monoMs;
  const endWatch = watchTimers(clock);
  const { value, error } = await endOf(call());
  const tookMs = Math.floor(clock.now().monoMs - fromMs);
  const isLate = tookMs > deadlineMs + LATE_MS;
  // If the machine stood still, the watch is late as well, and may come next.
  if (isLate) await clock.sleep(ms(1));
  const isPunctual = endWatch();
  must(!isLate || !isPunctual, `a call for several keys had ${deadlineMs} ms, and took ${tookMs} ms`);
  if (error !== null) throw error;
  return value as Result;
}

/** @returns ends it, and says whether all timers of this machine were in time */
export function watchTimers(clock: Clock): () => boolean {
  const watch = { isPunctual: true, isOver: false };
  const look = async (): Promise<void> => {
    while (!watch.isOver) {
      const { monoMs } = clock.now();
      await clock.sleep(ms(LOOK_MS));
      if (clock.now().monoMs - monoMs > LOOK_MS + LATE_MS) watch.isPunctual = false;
    }
  };
  void look();
  return () => {
    watch.isOver = true;
    return watch.isPunctual;
  };
}
