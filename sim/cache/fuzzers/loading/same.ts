import { must } from "../../workload/api/api-call.ts";

function textOf(value: unknown): string | undefined {
  return JSON.stringify(value, (_name, part: unknown) => (part === Infinity ? "Infinity" : part));
}

/** Throws unless both values serialize to the same JSON, including the order of properties. */
export function mustBeSame(seen: unknown, wanted: unknown, what: string): void {
  must(textOf(seen) === textOf(wanted), `${what} ${textOf(seen)} in place of ${textOf(wanted)}`);
}

/** Lists the counters that changed, with the amount if it is not 1. */
export function growthOf(
  before: Readonly<Record<string, number>>,
  after: Readonly<Record<string, number>>,
): string[] {
  return Object.entries(after)
    .map(([name, count]) => [name, count - (before[name] ?? 0)] as const)
    .flatMap(([name, more]) => (more === 0 ? [] : [more === 1 ? name : `${more} ${name}`]))
    .toSorted();
}
