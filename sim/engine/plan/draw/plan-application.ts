import type { ApplicationSettings } from "../../contract/application.ts";
import type { Scenario } from "../scenario/scenario.ts";

/**
 * The application of a scenario, with its defaults.
 *
 * @param keys the keys of the workload, the most popular first
 */
export function applicationOf(
  { application = {}, workload }: Scenario,
  keys: readonly string[] = [],
): ApplicationSettings {
  const { beginsMs = 0, warmUpMs = 0, deadlineMs, waitForOthersMs, valueLength } = workload;
  const { reads = "cache-aside", timeout = deadlineMs, ttl, retries, warm = false } = application;
  return {
    reads,
    timeoutMs: timeout,
    ...(ttl !== undefined && { ttlMs: ttl }),
    ...(waitForOthersMs !== undefined && { waitForOthersMs }),
    ...(valueLength !== undefined && { valueLength: Math.round((valueLength.min + valueLength.max) / 2) }),
    ...(retries !== undefined && { retries: { ...retries } }),
    ...(warm !== false &&
      reads !== "direct" && {
        warm: { keys: keys.slice(0, warm === true ? undefined : warm), untilMs: beginsMs - warmUpMs },
      }),
  };
}
