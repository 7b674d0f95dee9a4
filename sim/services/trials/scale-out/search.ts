/**
 * The `scale-out` scenario checks that a service behaves the same with two instances as with one. Loaded only
 * for its plans.
 */
import type { TriedPair, TryPair } from "../results.ts";
import type { ScaleOutSettings } from "../settings.ts";
import type { TrialContext } from "../trial-context.ts";
import { NotReadyError, StateError } from "../trial-runner.ts";
import { Cluster } from "./cluster.ts";
import { notCompared } from "./results.ts";
import { scriptOf } from "./script.ts";
import { JOBS } from "./sequences.ts";
import { tryJobs } from "./try-jobs.ts";
import { type Specification, specify, tryRequest } from "./try-request.ts";
import type { Trials, TrialPair } from "../plan-format.ts";

/** How long a difference between instances may last by default: just longer than a 30-minute TTL. */
const PATIENCE_MS = 31 * 60_000;

export function searchScaleOut(
  shared: TrialContext,
  { pairs, bookkeeping = [] }: Trials,
  { settleMs: patienceMs = PATIENCE_MS }: ScaleOutSettings = {},
): TryPair {
  const context = { ...shared, cluster: new Cluster(shared.runner), bookkeeping, patienceMs };
  const specifications = new Map<TrialPair, Specification | null>();
  let notStarted: TriedPair | undefined;

  async function tryPair(pair: TrialPair, confirms: boolean): Promise<TriedPair> {
    if (pair.sequence?.kind === JOBS) return tryJobs(context, scriptOf(context, pair), confirms);
    // Run all sequences on one instance first, since changing the instance count requires a restart.
    for (const each of pairs)
      if (each.sequence?.kind === "request" && !specifications.has(each))
        specifications.set(each, await specify(context, scriptOf(context, each)));
    return tryRequest(context, specifications.get(pair) ?? null, confirms);
  }

  return async (pair, confirms) => {
    try {
      return notStarted ?? (await tryPair(pair, confirms));
    } catch (error) {
      if (error instanceof StateError) return notCompared(error.message);
      if (!(error instanceof NotReadyError)) throw error;
      const { site } = shared.runner;
      const who = context.cluster.size === "all" ? "a second instance" : "a single instance";
      return (notStarted = notCompared(`${who} did not start listening${site.troubles()}`));
    }
  };
}
