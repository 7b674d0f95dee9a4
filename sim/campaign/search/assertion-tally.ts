/**
 * Which assertions of programs have happened. They are features of a run, such as `watch/sometimes "a retry": happened`, so workers,
 * shards and resumed campaigns merge them with all others. A tally that is full drops the features that sort last. These sort
 * late, so they displace no coverage.
 */
import type { Assertion } from "../../engine/contract/program-reports.ts";
import { WATCH, watchFeature } from "../../engine/contract/program-steps.ts";

export function assertionFeature({ kind, message, status }: Assertion): string {
  return watchFeature(kind, message, status !== "declared");
}

export const isAssertionFeature = (feature: string): boolean => feature.startsWith(WATCH.prefix);

/** Each as `sometimes "a retry"`, sorted. */
export function neverHappened(features: ReadonlySet<string>): string[] {
  return [...features]
    .filter((feature) => isAssertionFeature(feature) && feature.endsWith(WATCH.wanted))
    .map((feature) => feature.slice(WATCH.prefix.length, -WATCH.wanted.length))
    .filter((name) => !features.has(WATCH.prefix + name + WATCH.happened))
    .sort();
}
