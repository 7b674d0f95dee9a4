/**
 * Formats a point or a length of virtual time in milliseconds, exact to the microsecond: "1204.350". All
 * output uses this form, so that times are easy to compare and to find in the event log.
 */
export function instant(us: number): string {
  return us === Number.POSITIVE_INFINITY ? "never" : (us / 1000).toFixed(3);
}

/** Like `instant`, with the unit: "1204.350 ms". */
export function time(us: number): string {
  return us === Number.POSITIVE_INFINITY ? "never" : `${instant(us)} ms`;
}
