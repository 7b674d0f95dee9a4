/** The header `Date`, which Node would take from the real clock. */
import type { ProgramInstance } from "../program-instance.ts";

export function httpDateOf(instance: ProgramInstance): string {
  return new Date(Math.floor(instance.machine.timers.now().wallMs)).toUTCString();
}

/** Headers come as an object, as pairs, or as names and values in turn. */
export function namesDate(headers: unknown): boolean {
  if (typeof headers !== "object" || headers === null) return false;
  const names = Array.isArray(headers)
    ? headers.flatMap((each, index) => (Array.isArray(each) ? [each[0]] : index % 2 === 0 ? [each] : []))
    : Object.keys(headers);
  return names.some((name) => String(name).toLowerCase() === "date");
}
