/**
 * Encodes a program's assertion as a coverage feature, such as `watch/sometimes "a retry": happened`. It is
 * then merged across workers, shards and resumed campaigns like any other feature. When there are too many
 * features, those that sort last are dropped. These names sort late, so assertions never displace real
 * coverage.
 */
import type { Assertion } from "../../engine/contract/program-reports.ts";
import { WATCH, watchFeature } from "../../engine/contract/program-steps.ts";

export function assertionFeature({ kind, message, status }: Assertion): string {
  return watchFeature(kind, message, status !== "declared");
}

export const isAssertionFeature = (feature: string): boolean => feature.startsWith(WATCH.prefix);

/** The assertions that were declared but never satisfied, sorted and formatted like `sometimes "a retry"`. */
export function neverHappened(features: ReadonlySet<string>): string[] {
  return [...features]
    .filter((feature) => isAssertionFeature(feature) && feature.endsWith(WATCH.wanted))
    .map((feature) => feature.slice(WATCH.prefix.length, -WATCH.wanted.length))
    .filter((name) => !features.has(WATCH.prefix + name + WATCH.happened))
    .sort();
}
