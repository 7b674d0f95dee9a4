/**
 * Compares loaded clusters with theory. The plans are drawn from scenarios, as those of a study are, so links
 * keep their order, and health checks, retries and repair run as usual.
 */
import { workloadOperations } from "../../engine/check/measures/workload-operations.ts";
import type { History } from "../../engine/contract/history.ts";
import type { System } from "../../engine/contract/system.ts";
import { sumOf } from "../../engine/kernel/collections.ts";
import { type ScenarioInput, scenarioSchema } from "../../engine/plan/scenario/scenario.ts";
import { preparePlan } from "../../engine/registry/prepare-plan.ts";
import { run } from "../../engine/run/run.ts";
import { normalQuantile } from "../../engine/world/network/normal.ts";
import { type Comparison, judged, meanOfRuns, RUN_COUNT } from "./comparison.ts";

const table = "load";
/** A fuller queue needs more requests to reach its steady state. The first fifth are not measured. */
const LOADS = [
  { load: 0.1, requests: 150 },
  { load: 0.5, requests: 450 },
  { load: 0.9, requests: 1800 },
];
const BEGINS_MS = 1000;
/** The time for which one request occupies the bottleneck. */
const SERVICE_MS = 1;
const CPU = { operation: `${SERVICE_MS}ms`, message: "0us", kilobyte: "0us" };

interface Setup {
  readonly name: string;
  readonly policy: string;
  /** The requests per second at full load. */
  readonly capacity: number;
  readonly scenario: Partial<ScenarioInput>;
  readonly losesNode?: true;
  readonly responseMs: (load: number) => number;
}

/** The mean response time of an M/D/1 queue, by the Pollaczek-Khinchine formula. */
const queueMs = (load: number): number => SERVICE_MS * (1 + load / (2 * (1 - load)));

/** The mean of the faster of two round trips on the default network: lognormal, median 2 ms, p99 20 ms. */
function fasterRoundTripMs(): number {
  const [points, sigma] = [300, Math.log(10) / normalQuantile(0.99)];
  const oneWay = Array.from(
    { length: points },
    (_, index) => 2 * Math.exp(sigma * normalQuantile((index + 0.5) / points)),
  );
  const trips = Float64Array.from(oneWay.flatMap((out) => oneWay.map((back) => out + back))).sort();
  const { length } = trips;
  return trips.reduce((sum, ms, rank) => sum + (ms * (2 * (length - rank) - 1)) / (length * length), 0);
}

/** Each write sends two messages of about 5,000 bytes, with their headers, through the card of n1. */
const CARD: Setup = {
  name: "network card",
  policy: "quorum(read=1,write=3)",
  capacity: 1000,
  scenario: {
    network: { card: "10MB/s", latency: { kind: "constant", delay: "100us" } },
    workload: { from: "n1", mix: { set: 1 }, valueLength: 4960 },
  },
  responseMs: (load) => queueMs(load) + 0.2,
};

const SETUPS: readonly Setup[] = [
  {
    name: "one processor",
    policy: "abd",
    capacity: 1000,
    scenario: { cluster: { machines: 1 }, cpu: CPU },
    responseMs: queueMs,
  },
  {
    name: "two survivors of three",
    policy: "quorum(read=1,write=2)",
    capacity: 2000,
    scenario: { cpu: CPU },
    losesNode: true,
    responseMs: queueMs,
  },
  {
    name: "quorum of two in three",
    policy: "quorum(read=2,write=2)",
    capacity: 3000,
    scenario: {},
    responseMs: fasterRoundTripMs,
  },
  CARD,
];

export async function validateLoad(system: System): Promise<Comparison[]> {
  const comparisons: Comparison[] = [];
  for (const setup of SETUPS) {
    for (const level of LOADS) {
      const meansMs: number[] = [];
      for (let seed = 1; seed <= RUN_COUNT; seed++) {
        const calls = await measuredCalls(system, setup, level, seed);
        meansMs.push(sumOf(calls, ({ callUs, returnUs }) => returnUs - callUs) / calls.length / 1000);
      }
      const what = `${setup.name} at ${100 * level.load}% of ${setup.capacity}/s: mean ms`;
      const published = setup.responseMs(level.load);
      comparisons.push(judged({ table, what, published, ...meanOfRuns(meansMs), by: "cache" }));
    }
  }
  return [...comparisons, await compareSaturatedCard(system)];
}

/** The overload ends before retries add traffic. The interval allows for headers and background messages. */
async function compareSaturatedCard(system: System): Promise<Comparison> {
  const calls = await measuredCalls(system, CARD, { load: 2, requests: 90 }, 1);
  const endsUs = calls.map(({ returnUs }) => returnUs);
  const ours = (1e6 * (calls.length - 1)) / (Math.max(...endsUs) - Math.min(...endsUs));
  const interval = { low: 0.98 * ours, high: 1.02 * ours };
  return judged({
    table,
    what: "network card at 200%: writes a second",
    published: CARD.capacity,
    ours,
    interval,
    by: "cache",
  });
}

async function measuredCalls(
  system: System,
  setup: Setup,
  { load, requests }: (typeof LOADS)[number],
  seed: number,
): Promise<History> {
  const rate = load * setup.capacity;
  const lastsMs = Math.round((1000 * requests) / rate);
  const endMs = BEGINS_MS + lastsMs;
  const scenario = scenarioSchema.parse({
    name: table,
    story: "Requests arrive at random times.",
    detours: { share: 0 },
    monitors: "basic",
    cluster: { machines: 3 },
    ...setup.scenario,
    workload: {
      clients: 3,
      keys: 50,
      mix: { get: 1 },
      rate,
      begins: `${BEGINS_MS}ms`,
      ...setup.scenario.workload,
    },
    faults: setup.losesNode
      ? [{ kind: "crash", among: "n1", at: `${BEGINS_MS}ms`, lasts: `${lastsMs}ms` }]
      : [],
    phases: { safety: `${endMs}ms`, settle: "10ms" },
  });
  const plan = preparePlan(scenario, { seed, system, policy: setup.policy, invariants: [] });
  const { record } = await run(plan, { system, invariants: [] });
  return workloadOperations(record).filter(
    ({ callUs }) => callUs >= 1000 * (BEGINS_MS + lastsMs / 5) && callUs < 1000 * endMs,
  );
}
