/** Decides how the scenarios of the built-in policies share a hunt or a time budget. */
import { isSubjectFile } from "../../engine/contract/subject-file.ts";
import { subjectBaseName } from "../../engine/contract/subject-text.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import { SCENARIO_SETS } from "../../engine/plan/scenario/scenario.ts";
import type { FileJob } from "./campaign-jobs.ts";

/** The set `core` has the common faults. */
const CORE_WEIGHT = 3;
/** In the order of first runs, the scenarios that have a feature share this extra weight. */
const UNIQUE_FEATURE_WEIGHT = 8;
const LEADERLESS: ReadonlySet<string> = new Set(["naive", "abd", "quorum", "paxos"]);
/** The set `protocol` has its large weights because bugs in a change of leader need many seeds. */
const PROTOCOL_WEIGHT_WITHOUT_LEADER = 5;

/** Each shipped scenario gets an early first run. Heavy, cheap and unusual scenarios come first. */
export function scheduleBuiltInJobs(jobs: readonly FileJob[]): FileJob[] {
  const shipped = jobs.filter(
    ({ scenario, policy, system }) =>
      scenario.isShipped === true && system === undefined && !isSubjectFile(subjectBaseName(policy)),
  );
  const uses = groupBy(shipped.flatMap(featuresOf), (feature) => feature);
  const rarityOf = (job: FileJob): number =>
    Math.max(...featuresOf(job).map((feature) => 1 / (uses.get(feature)?.length ?? 1)));
  const order = shipped
    .map((job) => ({ job, priority: (weightOf(job) + UNIQUE_FEATURE_WEIGHT * rarityOf(job)) / costOf(job) }))
    .sort((one, other) => other.priority - one.priority)
    .map(({ job }) => job);
  return jobs.map((job) => {
    const position = order.indexOf(job);
    return position < 0 ? job : { ...job, weight: weightOf(job), firstTurn: position / order.length };
  });
}

/** The faults, operations and settings with which a job tests its policy. */
function featuresOf({ policy, scenario: { faults, workload, thresholds = {}, cluster } }: FileJob): string[] {
  const operations = Object.entries(workload.mix).flatMap(([name, weight = 0]) => (weight > 0 ? name : []));
  const names = [
    ...faults.map(({ kind }) => kind),
    ...operations,
    ...Object.keys(thresholds),
    workload.protocol,
    cluster.ttlMode,
  ];
  return [...new Set(names)].map((name) => `${policy} ${name}`);
}

function weightOf({ scenario: { tags, weight }, policy }: FileJob): number {
  if (tags.includes(SCENARIO_SETS.core)) return CORE_WEIGHT;
  const isCapped = tags.includes(SCENARIO_SETS.protocol) && LEADERLESS.has(subjectBaseName(policy));
  return isCapped ? Math.min(weight, PROTOCOL_WEIGHT_WITHOUT_LEADER) : weight;
}

/** A rough estimate of a run's CPU time, in arbitrary units. */
function costOf({ scenario: { cluster, workload } }: FileJob): number {
  const { others, several, model = 0 } = workload.mix;
  // The model fuzzer opens whole clusters of its own, and simulates minutes on them.
  if (model > 0) return 100;
  const hasConnections = cluster.transport === "connections" || workload.protocol === "redis";
  return cluster.machines.length * (hasConnections ? 3 : 1) * (others + several > 0 ? 3 : 1);
}
