import type { ApplicationSettings } from "../../contract/application.ts";
import type { Scenario } from "../scenario/scenario.ts";

/** The application of a scenario, with its defaults. `drawWarm` adds the values that are stored at the start. */
export function applicationOf({ application = {}, workload }: Scenario): ApplicationSettings {
  const { deadlineMs, valueLength } = workload;
  const { reads = "cache-aside", timeout = deadlineMs, ttl, stale = 0, retries } = application;
  const { waitForOthers: waitForOthersMs = workload.waitForOthersMs } = application;
  return {
    reads,
    timeoutMs: timeout,
    ...(ttl !== undefined && { ttlMs: ttl }),
    ...(stale > 0 && { staleMs: stale }),
    ...(waitForOthersMs !== undefined && { waitForOthersMs }),
    ...(valueLength !== undefined && { valueLength: Math.round((valueLength.min + valueLength.max) / 2) }),
    ...(retries !== undefined && { retries: { ...retries } }),
  };
}
