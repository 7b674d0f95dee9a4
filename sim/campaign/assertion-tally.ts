/**
 * Which assertions of programs have happened. They are features of a run, such as `watch/sometimes "a retry": happened`, so workers,
 * shards and resumed campaigns merge them with all others. A tally that is full drops the features that sort last. These do, so
 * they displace no others.
 */
import type { Assertion } from "../contract/program-reports.ts";

const PREFIX = "watch/";
const WANTED = ": wanted";
const HAPPENED = ": happened";

export function assertionFeature({ kind, message, status }: Assertion): string {
  return `${PREFIX}${kind} ${JSON.stringify(message)}${status === "declared" ? WANTED : HAPPENED}`;
}

export const isAssertionFeature = (feature: string): boolean => feature.startsWith(PREFIX);

/** Each as `sometimes "a retry"`, sorted. */
export function neverHappened(features: ReadonlySet<string>): string[] {
  return [...features]
    .filter((feature) => isAssertionFeature(feature) && feature.endsWith(WANTED))
    .map((feature) => feature.slice(PREFIX.length, -WANTED.length))
    .filter((name) => !features.has(PREFIX + name + HAPPENED))
    .sort();
}
