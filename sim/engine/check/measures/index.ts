import {
  availability,
  faultAvailability,
  hitRatio,
  ofSuccesses,
  readLatency,
  sideAvailability,
  writeLatency,
} from "./availability.ts";
import {
  type Cost,
  costPerSuccess,
  cpuSkew,
  cpuUtilisation,
  DOLLARS,
  idleCostPerSecond,
  loadSkew,
  monthlyTraffic,
  recordsHeld,
  recordsPeak,
  throughput,
} from "./cost.ts";
import { convergenceTime, failovers, longestGapUs, longestOutage, recoveryUs } from "./recovery.ts";
import { brokenKeys, expiredKeys, lostWrites } from "./losses.ts";
import { durationBy, type Measure, type Opportunities, type Unit } from "./measure.ts";
import {
  CHECKED_WRITES,
  ENDANGERED_WRITES,
  EXPIRED_READS,
  OPERATIONS,
  READS,
  readsAfterOverwrites,
  STALE_ORIGIN_READS,
  STALE_READS,
  withCpu,
  withDisk,
  withFault,
  withLeader,
  withOrigin,
  withPartition,
  withPeers,
  withTrigger,
  withWrites,
  withZones,
  WRITES,
} from "./opportunities.ts";
import { TOLERANCES } from "./tolerance.ts";
import { withSampling } from "./sampled.ts";
import { behindBy, oldestHit, staleAfter, staleAge, staleHits, versionsBehind } from "./staleness.ts";
import { goodput, oldestOriginRead, originLoad, originStaleReads, peakOriginLoad } from "./origin.ts";
import { visibilityAfter } from "./visibility-probes.ts";
import { timeToRecoverUs } from "./time-to-recover.ts";
import { isRead, isWrite } from "./workload-operations.ts";

const QUANTILES = [
  ["p50", 0.5],
  ["p90", 0.9],
  ["p99", 0.99],
  ["p99.9", 0.999],
] as const;

/** No policy gives this guarantee, because a load can race with a write to the origin. */
const ORIGIN_FRESHNESS = "that reads are as fresh as the origin";

const REQUESTS = { read: isRead, write: isWrite };

const LATENCIES = [
  ["read", "reads", readLatency, READS],
  ["write", "operations other than reads", writeLatency, WRITES],
] as const;

/** A measure whose `better` may be omitted, and then defaults to "less". */
type Definition = Omit<Measure, "better"> &
  Partial<Pick<Measure, "better">> & { opportunities: Opportunities };

const AVAILABILITIES: readonly Definition[] = [
  share(
    "availability",
    "Share of operations that succeeded within the deadline.",
    availability(() => true),
    OPERATIONS,
  ),
  ...LATENCIES.map(([name, what, , opportunities]) => ({
    ...share(
      `${name}-availability`,
      `Share of ${what} that succeeded within the deadline.`,
      availability(REQUESTS[name]),
      opportunities,
    ),
    requests: name,
  })),
  share(
    "fault-availability",
    "Share of operations called during a fault that succeeded within the deadline.",
    faultAvailability,
    withFault(OPERATIONS),
  ),
  ...(["majority", "minority"] as const).map((side) =>
    share(
      `${side}-availability`,
      `Share of operations that succeeded within the deadline, during a partition, on ${side === "majority" ? "the side of" : "a side without"} a majority.`,
      sideAvailability(side),
      withPartition(OPERATIONS),
    ),
  ),
];

/**
 * All measures that policies can be compared by and that bounds can refer to. Register a new measure here.
 */
const DEFINITIONS: readonly Definition[] = [
  ...LATENCIES.flatMap(([name, what, figure, opportunities]) =>
    percentiles(name, `${what} do not exceed, from their due time; failures rank last`, {
      figure,
      opportunities,
      countsFailures: true,
      requests: name,
    }),
  ),
  ...AVAILABILITIES.map((each): Definition => ({
    ...each,
    countsFailures: true,
    follows: ["failures"],
    sampling: "same",
  })),
  {
    ...share(
      "hit-ratio",
      "Share of answered reads that found a value. With an origin, the share of all reads.",
      hitRatio,
      READS,
    ),
    follows: ["misses"],
    sampling: "same",
  },
  {
    name: "stale-hits",
    summary:
      "Share of hits whose value had certainly been replaced before the read was called. With an origin, a hit counts only if the origin had changed too.",
    unit: "share",
    figure: staleHits,
    opportunities: STALE_READS,
    guarantee: "regular",
  },
  ...[10, 100, 1000].map((ms): Definition => ({
    name: `stale-after-${ms}ms`,
    summary: `Share of stale hits, averaged over all hits ${ms} ms or more after the last write of their key, however late.`,
    unit: "share",
    figure: staleAfter(ms),
    opportunities: STALE_READS,
    guarantee: "regular",
  })),
  ...[0, 10, 100, 1000].map(visibilityMeasure),
  ...[2, 3].map((count): Definition => ({
    name: `behind-${count}`,
    summary: `Share of hits that are at least ${count} versions behind (k-staleness).`,
    unit: "share",
    figure: behindBy(count),
    opportunities: readsAfterOverwrites(count),
    guarantee: "regular",
  })),
  ...[50, 99].map((rank): Definition => ({
    name: `stale-age-p${rank}`,
    summary: `The ${rank}th percentile of the staleness of stale hits: the time since the returned value was replaced.`,
    unit: "ms",
    figure: staleAge,
    opportunities: STALE_READS,
    guarantee: "regular",
    quantile: rank / 100,
  })),
  {
    name: "stale-age-max",
    opportunities: STALE_READS,
    guarantee: "regular",
    summary: "Time since the value of the stalest hit of a run was replaced.",
    unit: "ms",
    figure: oldestHit,
    isOfRun: true,
  },
  {
    name: "versions-behind-p99",
    summary: "The 99th percentile of the number of versions by which a hit is out of date.",
    unit: "versions",
    figure: versionsBehind,
    quantile: 0.99,
    opportunities: STALE_READS,
    guarantee: "regular",
  },
  {
    name: "lost-writes",
    summary: "Share of acknowledged writes that the system discarded.",
    unit: "share",
    figure: lostWrites,
    follows: ["data-loss"],
    companion: "probed-writes",
    needsFinalReads: true,
    guarantee: "acknowledged-writes-survive",
    opportunities: ENDANGERED_WRITES,
  },
  {
    name: "broken-keys",
    opportunities: CHECKED_WRITES,
    summary: "Keys that are not linearizable, per 1,000 keys.",
    unit: "per thousand",
    figure: brokenKeys,
    needsFinalReads: true,
    guarantee: "linearizable",
  },
  {
    name: "expired-keys",
    opportunities: EXPIRED_READS,
    summary: "Keys for which an expired value was served, per 1,000 keys.",
    unit: "per thousand",
    figure: expiredKeys,
    needsFinalReads: true,
    guarantee: "no-expired-hit",
  },
  perOperation("messages", "Messages sent", "messages", "messages"),
  perOperation("bytes", "Bytes sent", "bytes", "bytes"),
  {
    name: "load-skew",
    opportunities: withPeers(OPERATIONS),
    summary: "The most messages that arrived at one machine, divided by the mean of all machines.",
    unit: "times",
    figure: loadSkew,
    isOfRun: true,
  },
  {
    name: "records",
    opportunities: OPERATIONS,
    summary:
      "Records that a machine holds at the end. Deleted and evicted keys leave records without a value, which count too, so with eviction this can exceed recordsMax.",
    unit: "records",
    figure: recordsHeld,
  },
  {
    name: "records-peak",
    opportunities: OPERATIONS,
    summary: "The most records that a machine held at any time, including those of deleted and evicted keys.",
    unit: "records",
    figure: recordsPeak,
    isOfRun: true,
  },
  {
    name: "recovery",
    summary:
      "The longest time from the end of a fault, or from a rate change, to the last failure before the next fault.",
    unit: "ms",
    ...durationBy(recoveryUs),
    isOfRun: true,
    countsFailures: true,
    opportunities: withTrigger(OPERATIONS),
    companion: "control-with-origin",
  },
  {
    name: "convergence",
    summary: "How long after the last fault a read still returned a stale value.",
    unit: "ms",
    figure: convergenceTime,
    needsFinalReads: true,
    guarantee: "regular",
    isOfRun: true,
    opportunities: withFault(CHECKED_WRITES),
  },
  ...LATENCIES.map(([name, what, , requests]): Definition => ({
    name: `${name}-outage`,
    summary: `The longest period during or after a fault in which ${what} were attempted and failed, until a success on the same key.`,
    unit: "ms",
    figure: (outcome) => longestOutage(outcome, REQUESTS[name]),
    requests: name,
    isOfRun: true,
    countsFailures: true,
    opportunities: withFault(requests),
  })),
  {
    name: "failover-gap",
    summary:
      "The longest time from the first attempt to write a key after a fault began until a write of it succeeded.",
    unit: "ms",
    ...durationBy(longestGapUs),
    requests: "write",
    isOfRun: true,
    countsFailures: true,
    opportunities: withFault(WRITES),
  },
  {
    name: "failovers",
    summary: "How often a leader or a primary was replaced in a run.",
    unit: "times",
    figure: failovers,
    isOfRun: true,
    opportunities: withLeader(OPERATIONS),
  },
  {
    name: "throughput",
    summary: "Successful operations per second, from the first due time to the last response.",
    unit: "ops/s",
    better: "more",
    figure: throughput,
    follows: ["cpu-cost"],
    sampling: "scaled",
    countsFailures: true,
    opportunities: OPERATIONS,
  },
  {
    name: "cpu-skew",
    summary: "The CPU time of the busiest machine, divided by the mean of all machines.",
    unit: "times",
    figure: cpuSkew,
    isOfRun: true,
    opportunities: withPeers(withCpu(OPERATIONS)),
  },
  perOperation("syncs", "Syncs of all disks", "syncs", "syncs", withDisk(OPERATIONS)),
  ...(["messages", "bytes"] as const).map((cost): Definition => ({
    name: `idle-${cost}`,
    summary: `How many ${cost} the cluster sends each second without clients and faults.`,
    unit: `${cost}/s`,
    figure: idleCostPerSecond(cost),
    companion: "idle",
    opportunities: withPeers(OPERATIONS),
  })),
  ...LATENCIES.flatMap(([name, what, latency, opportunities]) => {
    const ending = `successful ${what} do not exceed; failures are left out`;
    return percentiles(`${name}-ok`, ending, { figure: ofSuccesses(latency), opportunities });
  }),
  {
    name: "goodput",
    summary: "Operations that succeeded in time, per second of the measurement window.",
    unit: "ops/s",
    better: "more",
    figure: goodput,
    follows: ["failures"],
    sampling: "scaled",
    countsFailures: true,
    opportunities: OPERATIONS,
  },
  {
    name: "time-to-recover",
    summary:
      "The longest time from a fault or a rate change until reads, writes and the origin's queue did as well as without it.",
    unit: "ms",
    ...durationBy(timeToRecoverUs),
    follows: ["origin-load", "failures"],
    sampling: "same",
    isOfRun: true,
    countsFailures: true,
    opportunities: withTrigger(OPERATIONS),
    companion: "control",
  },
  {
    name: "origin-load",
    summary: "Queries sent to the origin per second, including rejected and abandoned ones.",
    unit: "ops/s",
    figure: originLoad,
    follows: ["origin-load"],
    sampling: "same",
    opportunities: withOrigin(OPERATIONS),
  },
  {
    name: "origin-load-peak",
    summary: "The most queries sent to the origin in any one second.",
    unit: "ops/s",
    figure: peakOriginLoad,
    follows: ["origin-load"],
    isOfRun: true,
    opportunities: withOrigin(OPERATIONS),
  },
  {
    name: "origin-stale-reads",
    summary: "Share of successful reads whose value the origin had replaced before they were due.",
    unit: "share",
    figure: originStaleReads,
    opportunities: STALE_ORIGIN_READS,
    guarantee: ORIGIN_FRESHNESS,
  },
  {
    name: "origin-stale-age-max",
    summary: "How long ago the origin had replaced the value of the stalest read.",
    unit: "ms",
    figure: oldestOriginRead,
    follows: ["expiry"],
    isOfRun: true,
    opportunities: STALE_ORIGIN_READS,
    guarantee: ORIGIN_FRESHNESS,
  },
  {
    ...perOperation("cpu-time", "CPU time of all machines", "ms", "cpuMs", withCpu(OPERATIONS)),
    follows: ["cpu-cost"],
  },
  perOperation(
    "cross-zone-bytes",
    "Bytes that machines and clients send between zones",
    "bytes",
    "crossZoneBytes",
    withZones(OPERATIONS),
  ),
  {
    name: "price",
    summary: `Cost of a billion operations, at $${DOLLARS.perCpuHour} per CPU hour and $${DOLLARS.perGigabyte} per GB between zones.`,
    unit: "dollars",
    figure: costPerSuccess("nanodollars"),
    follows: ["cpu-cost"],
    opportunities: withCpu(OPERATIONS),
  },
  {
    name: "monthly-cost",
    summary: `Cost of a month of the traffic between zones at $${DOLLARS.perGigabyte} per GB, plus the hardware if a study has prices.`,
    unit: "dollars",
    figure: monthlyTraffic,
    opportunities: withZones(OPERATIONS),
  },
  {
    name: "cpu-utilisation",
    summary: "Share of its busiest second in which the busiest machine was working.",
    unit: "share",
    figure: cpuUtilisation,
    follows: ["cpu-cost"],
    isOfRun: true,
    opportunities: withCpu(OPERATIONS),
  },
  ...TOLERANCES,
];

export const measures: readonly Measure[] = withSampling(
  DEFINITIONS.map((each) => ({ better: "less", ...each })),
);

/** The measures that the present study defines. A thread works on one study at a time. */
let ownMeasures: readonly Measure[] = [];

/** Makes a study's own measures known by their names, in place of those of the previous study. */
export function useOwnMeasures(own: readonly Measure[]): void {
  ownMeasures = own;
}

/**
 * Finds a measure of `measures` or of the present study, or t-visibility for any other time below 100 s, such
 * as `t-visibility-25ms`.
 */
export function measureByName(name: string): Measure | undefined {
  return ownMeasures.find((measure) => measure.name === name) ?? builtInMeasure(name);
}

export function measureNames(): string[] {
  return [...ownMeasures, ...measures].map(({ name }) => name);
}

export function builtInMeasure(name: string): Measure | undefined {
  const [, ms] = /^t-visibility-((?:0|[1-9]\d{0,4})(?:\.\d{0,2}[1-9])?)ms$/.exec(name) ?? [];
  const listed = measures.find((measure) => measure.name === name);
  return listed ?? (ms === undefined ? undefined : withSampling([visibilityMeasure(Number(ms))])[0]);
}

export function visibilityMeasure(ms: number): Measure & Definition {
  const summary = `Chance that a successful read which starts ${ms} ms after an acknowledged write returns it.`;
  return {
    ...share(`t-visibility-${ms}ms`, summary, visibilityAfter(ms), withWrites(READS)),
    probeDelayMs: ms,
    guarantee: "regular",
  };
}

function share(
  name: string,
  summary: string,
  figure: Measure["figure"],
  opportunities: Opportunities,
): Measure & Definition {
  return { name, summary, unit: "share", better: "more", figure, opportunities };
}

function percentiles(
  name: string,
  end: string,
  shared: Omit<Definition, "name" | "summary" | "unit">,
): Definition[] {
  return QUANTILES.map(([label, quantile]) => {
    const summary = `Latency that ${percent(quantile)} of the ${end}.`;
    return { name: `${name}-${label}`, summary, unit: "ms", quantile, ...shared };
  });
}

function perOperation(
  name: string,
  what: string,
  unit: Unit,
  cost: Cost,
  opportunities = OPERATIONS,
): Definition {
  const summary = `${what} for each successful operation, background work included.`;
  return { name, summary, unit, figure: costPerSuccess(cost), opportunities };
}

function percent(share: number): string {
  return `${Number((share * 100).toPrecision(4))}%`;
}
