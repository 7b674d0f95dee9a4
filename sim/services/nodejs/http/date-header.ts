/** Returns the `Date` header from the simulated clock. Node would use the real clock. */
import type { ProgramInstance } from "../program-instance.ts";

export function httpDateOf(instance: ProgramInstance): string {
  return new Date(Math.floor(instance.machine.timers.now().wallMs)).toUTCString();
}

/**
 * Whether the headers include `Date`. They may be an object, an array of pairs, or a flat array of names and
 * values.
 */
export function namesDate(headers: unknown): boolean {
  if (typeof headers !== "object" || headers === null) return false;
  const names = Array.isArray(headers)
    ? headers.flatMap((each, index) => (Array.isArray(each) ? [each[0]] : index % 2 === 0 ? [each] : []))
    : Object.keys(headers);
  return names.some((name) => String(name).toLowerCase() === "date");
}
