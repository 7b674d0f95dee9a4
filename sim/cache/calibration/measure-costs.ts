/** Measures the CPU costs of each policy on a cluster of three real server processes. */
import { groupBy, sumOf } from "../../engine/kernel/collections.ts";
import { calibratedName } from "../../engine/plan/scenario/calibration.ts";
import type { HandlerCosts, SystemCosts } from "../../engine/world/machines/cpu-costs.ts";
import { costsOf, joined, type Sums } from "../../experiments/real/calibrate/least-squares.ts";
import { type RealCluster, type CalibrationEnvironment, withClusters } from "./real-cluster.ts";
import { type Load, RealLoad, type Round, warmUp } from "./real-load.ts";
import type { Metered } from "./turn-meter.ts";
import { MESSAGE, RECORD } from "./work-names.ts";

export interface Costs {
  readonly system: SystemCosts;
  readonly policies: Readonly<Record<string, HandlerCosts>>;
  /** The mean duration of a sync while three nodes share one disk. */
  readonly syncMs: number;
  /** The throughput of `REFERENCE_POLICY` under light loads, with one client per node. */
  readonly light: readonly { readonly load: Load; readonly rate: number }[];
}

/**
 * This policy is measured both with and without a write-ahead log, which gives the log's costs for all
 * policies.
 */
export const REFERENCE_POLICY = "quorum";

const FEW_CLIENTS = 3;
/** The loads mix the kinds of work in different proportions, so that regression can separate their costs. */
const LOADS: readonly Load[] = [
  { clients: 48, readShare: 0, valueBytes: 100 },
  { clients: 48, readShare: 1, valueBytes: 100 },
  { clients: 16, readShare: 0.5, valueBytes: 100, isOnOneNode: true },
  { clients: 18, readShare: 0.5, valueBytes: 4000 },
  { clients: FEW_CLIENTS, readShare: 1, valueBytes: 100 },
  { clients: FEW_CLIENTS, readShare: 0, valueBytes: 100 },
];
const ROUNDS = 7;
const ROUND_MS = 150;
/**
 * A message type needs this many samples to get its own cost. With fewer, one garbage collection pause would
 * dominate.
 */
const MESSAGES_MIN = 300;

/** @param pace a factor applied to all measurement durations, so that tests can shorten them */
export function measureCosts(
  policies: readonly string[],
  environment: CalibrationEnvironment,
  pace: number,
): Promise<Costs> {
  const wanted = [
    ...[...new Set([...policies, REFERENCE_POLICY])].map((policy) => ({ policy, hasJournal: false })),
    { policy: REFERENCE_POLICY, hasJournal: true },
  ].map((each) => ({ ...each, nodes: 3, isMetered: true }));
  const { signal, onProgress } = environment;
  return withClusters(wanted, environment, async (clusters) => {
    const series: { cluster: RealCluster; load: Load; real: RealLoad }[] = [];
    for (const cluster of clusters) {
      onProgress?.(`warming up ${cluster.policy}`);
      await warmUp(cluster, pace, signal);
      for (const load of LOADS) {
        const real = new RealLoad(cluster, load);
        await real.fill();
        await real.round(pace * ROUND_MS);
        series.push({ cluster, load, real });
      }
    }
    const measured: Measured[] = [];
    // Interleave the policies, because the speed of a shared computer drifts.
    series.sort((a, b) => LOADS.indexOf(a.load) - LOADS.indexOf(b.load));
    for (let round = 1; round <= ROUNDS; round++) {
      onProgress?.(`measuring costs, round ${round} of ${ROUNDS}`);
      for (const { cluster, load, real } of series) {
        signal?.throwIfAborted();
        await cluster.ask("reset");
        const result = await real.round(pace * ROUND_MS);
        const nodes = (await cluster.ask("result")) as Metered[];
        measured.push({ policy: cluster.policy, hasJournal: cluster.hasJournal, load, nodes, ...result });
      }
    }
    return fitCosts(measured);
  });
}

interface Measured extends Round {
  readonly policy: string;
  readonly hasJournal: boolean;
  readonly load: Load;
  readonly nodes: readonly Metered[];
}

function isOfHandlers(name: string): boolean {
  return name === "get" || name === "set" || name.startsWith(MESSAGE) || name.startsWith(RECORD);
}

/**
 * Fits one regression over all policies, with shared system costs and separate handler costs for each policy.
 */
function fitCosts(measured: readonly Measured[]): Costs {
  const policies = [...new Set(measured.map(({ policy }) => policy))];
  const sums = policies.map((policy) =>
    joined(measured.flatMap((each) => (each.policy === policy ? each.nodes.map((node) => node.sums) : []))),
  );
  const ownName = (place: number, name: string): string => (isOfHandlers(name) ? `${place} ${name}` : name);
  const costs = costsOf(
    joined(sums.map((own, place) => ({ ...own, names: own.names.map((name) => ownName(place, name)) }))),
  );
  const us = (name: string): number => rounded(costs.get(name) ?? 0);
  const busy = measured.filter(({ load }) => load.clients > FEW_CLIENTS);
  const idle = measured.filter(({ load }) => load.clients === FEW_CLIENTS);
  const light = idle.filter(({ policy, hasJournal }) => policy === REFERENCE_POLICY && !hasJournal);
  const syncsMs = idle.flatMap(({ nodes }) => nodes.flatMap((node) => node.syncsMs));
  return {
    system: {
      wakeUs: us("wake"),
      readUs: us("read"),
      writeUs: us("write"),
      replyUs: us("reply"),
      kilobyteUs: us("kilobyte"),
      appendUs: us("append"),
      appendedKilobyteUs: us("appendedKilobyte"),
      syncUs: us("sync"),
      clientUs: rounded(sumOf(busy, ({ clientUs }) => clientUs) / busy.length),
    },
    policies: Object.fromEntries(
      policies.map((policy, place) => [
        calibratedName(policy),
        handlersIn(sums[place] as Sums, (name) => us(ownName(place, name))),
      ]),
    ),
    syncMs: sumOf(syncsMs, (ms) => ms) / Math.max(1, syncsMs.length),
    light: [...groupBy(light, ({ load }) => load.readShare).values()].map((rounds) => ({
      load: rounds[0].load,
      rate: rounds.length / sumOf(rounds, ({ rate }) => 1 / rate),
    })),
  };
}

function handlersIn({ names, totals }: Sums, us: (name: string) => number): HandlerCosts {
  const totalOf = (name: string): number => totals[names.indexOf(name)] ?? 0;
  const kinds = names
    .filter((name) => name.startsWith(MESSAGE) && totalOf(name) >= MESSAGES_MIN)
    .map((name) => name.slice(MESSAGE.length))
    .sort();
  const meanUs = (work: string): number => {
    const count = sumOf(kinds, (kind) => totalOf(work + kind));
    return rounded(sumOf(kinds, (kind) => totalOf(work + kind) * us(work + kind)) / Math.max(1, count));
  };
  return {
    getUs: us("get"),
    setUs: us("set"),
    messages: Object.fromEntries(
      kinds.map((kind) => [kind, { eachUs: us(MESSAGE + kind), recordUs: us(RECORD + kind) }]),
    ),
    otherMessages: { eachUs: meanUs(MESSAGE), recordUs: meanUs(RECORD) },
  };
}

/** Rounds to two decimals, which already exceeds the precision of the measurements. */
export function rounded(value: number): number {
  return Number(value.toFixed(2));
}
