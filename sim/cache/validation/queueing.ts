/** Compares the origin with the formulas for M/M/c and M/M/c/K queues. */
import { isAnswered, workloadOperations } from "../../engine/check/measures/workload-operations.ts";
import type { History } from "../../engine/contract/history.ts";
import type { System } from "../../engine/contract/system.ts";
import { sumOf } from "../../engine/kernel/collections.ts";
import { run } from "../../engine/run/run.ts";
import { type Comparison, judged, meanOfRuns, RUN_COUNT } from "./comparison.ts";
import { originPlan } from "./origin-plan.ts";

interface Queue {
  readonly servers: number;
  /** The arrival rate, as a share of the capacity. */
  readonly load: number;
  readonly queueMax?: number;
}

const QUEUES: readonly Queue[] = [
  { servers: 1, load: 0.5 },
  { servers: 3, load: 0.7 },
  { servers: 10, load: 0.8 },
  { servers: 5, load: 0.8, queueMax: 0 },
  { servers: 3, load: 1.5, queueMax: 6 },
];
const SERVICE_MS = 10;
const RUNS = { warmUpRequests: 200, requests: 2000 };
/**
 * The queue length that approximates an unbounded queue. At these loads, a longer queue has a probability
 * below 1e-90.
 */
const UNLIMITED = 1000;

/**
 * Solves the birth-death chain of the number of queries in the origin. Little's law then gives the mean
 * response time.
 */
export function steadyState({ servers, load, queueMax = UNLIMITED }: Queue): {
  responseMs: number;
  rejectedShare: number;
} {
  const offered = load * servers;
  let [weight, weights, queries] = [1, 1, 0];
  for (let count = 1; count <= servers + queueMax; count++) {
    weight *= offered / Math.min(count, servers);
    weights += weight;
    queries += count * weight;
  }
  return {
    responseMs: (SERVICE_MS * queries) / (offered * (weights - weight)),
    rejectedShare: weight / weights,
  };
}

export async function validateQueueing(system: System): Promise<Comparison[]> {
  const comparisons: Comparison[] = [];
  for (const queue of QUEUES) {
    const { servers, load, queueMax } = queue;
    const [responsesMs, rejectedShares]: [number[], number[]] = [[], []];
    for (let seed = 1; seed <= RUN_COUNT; seed++) {
      const requests = await requestsOf(system, queue, seed);
      const served = requests.filter(isAnswered);
      responsesMs.push(sumOf(served, ({ callUs, returnUs }) => returnUs - callUs) / served.length / 1000);
      rejectedShares.push(1 - served.length / requests.length);
    }
    const name = `M/M/${servers}${queueMax === undefined ? "" : `/${servers + queueMax}`} at ${100 * load}% load`;
    const { responseMs, rejectedShare } = steadyState(queue);
    comparisons.push(compared(`${name}: mean response, ms`, responseMs, responsesMs));
    if (queueMax !== undefined)
      comparisons.push(compared(`${name}: share rejected`, rejectedShare, rejectedShares));
  }
  return comparisons;
}

async function requestsOf(
  system: System,
  { servers, load, queueMax }: Queue,
  seed: number,
): Promise<History> {
  const gapMs = SERVICE_MS / (load * servers);
  const untilMs = Math.round(gapMs * (RUNS.warmUpRequests + RUNS.requests));
  const serviceTime = { kind: "exponential", minMs: 0, meanMs: SERVICE_MS } as const;
  const plan = originPlan(
    system,
    { perSecond: 1000 / gapMs, fromMs: 0, untilMs, keyOf: () => "k" },
    {
      seed,
      origin: { concurrency: servers, serviceTime, queueMax, abandoned: "finish" },
      application: { reads: "direct", timeoutMs: 10_000 },
      measuredFromMs: Math.round(gapMs * RUNS.warmUpRequests),
    },
  );
  return workloadOperations((await run(plan, { system, invariants: [] })).record);
}

function compared(what: string, published: number, values: readonly number[]): Comparison {
  return judged({ table: "queueing", what, published, ...meanOfRuns(values), by: "simulation" });
}
