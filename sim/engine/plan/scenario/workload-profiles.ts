import { type Mistake, suggest } from "../../text/suggest.ts";
import type { Popularity } from "./scenario-popularity.ts";
import { TWITTER_CLUSTERS, type TwitterCluster } from "./twitter-clusters.ts";

/** The operations and the popularity of keys in a workload that was observed in production. */
export interface WorkloadProfile {
  readonly mix: TwitterCluster["mix"];
  readonly popularity: Popularity;
}

const SOURCE = "twitter/";

/** For example "twitter/cluster52". */
export function workloadProfile(name: string): WorkloadProfile | undefined {
  const cluster = name.startsWith(SOURCE) ? name.slice(SOURCE.length) : "";
  if (!Object.hasOwn(TWITTER_CLUSTERS, cluster)) return undefined;
  const { mix, exponent } = TWITTER_CLUSTERS[cluster] as TwitterCluster;
  return { mix, popularity: exponent === null ? { kind: "uniform" } : { kind: "zipf", exponent } };
}

export const workloadProfiles = Object.keys(TWITTER_CLUSTERS).map((cluster) => `${SOURCE}${cluster}`);

/** What is wrong with the name of a profile. Null if it is valid. */
export function profileProblem(name: string): Mistake | null {
  if (workloadProfile(name) !== undefined) return null;
  return {
    expected: "a cluster from twitter/cluster1 to twitter/cluster54, of which there is no 5",
    suggestion: suggest(name, workloadProfiles),
  };
}
