/**
 * The `instantaneous_` figures of INFO. They cover the time since an earlier call, so an idle server needs no
 * timer.
 */
import type { Clock } from "@phyxius/clock";

type Totals = Readonly<Record<"commands" | "readBytes" | "writtenBytes", number>>;

/** Returns the current rates per second. */
export type Rates = () => Totals;

const SPAN_MS_MIN = 1000;

export function createRates(clock: Pick<Clock, "now">, totals: Totals): Rates {
  const sample = () => ({ ...totals, atMs: clock.now().monoMs });
  let older = sample();
  let newer = older;
  return () => {
    const now = sample();
    if (now.atMs - newer.atMs >= SPAN_MS_MIN) [older, newer] = [newer, now];
    const seconds = Math.max(SPAN_MS_MIN, now.atMs - older.atMs) / 1000;
    // Clamp at zero, because CONFIG RESETSTAT lowers the totals.
    const rateOf = (name: keyof Totals): number => Math.max(0, now[name] - older[name]) / seconds;
    return {
      commands: rateOf("commands"),
      readBytes: rateOf("readBytes"),
      writtenBytes: rateOf("writtenBytes"),
    };
  };
}
