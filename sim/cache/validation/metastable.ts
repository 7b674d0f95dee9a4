/**
 * The look-aside cache of N. Bronson et al., "Metastable Failures in Distributed Systems" (HotOS 2021): a
 * database that serves 300 queries a second, behind a hit ratio of 90%.
 */
import { neverRecovers } from "../../engine/check/measures/time-to-recover.ts";
import { isAnswered, isHit, workloadOperations } from "../../engine/check/measures/workload-operations.ts";
import type { History } from "../../engine/contract/history.ts";
import type { System } from "../../engine/contract/system.ts";
import type { Draw } from "../../engine/kernel/draw.ts";
import { namesFrom } from "../../engine/plan/scenario/scenario-names.ts";
import type { Outcome } from "../../engine/run/outcome.ts";
import { run } from "../../engine/run/run.ts";
import { type Comparison, exactly, judged, measuredShare } from "./comparison.ts";
import { originPlan } from "./origin-plan.ts";

const table = "metastable";
const HIT_RATIO = 0.9;
/**
 * The number of keys, which the paper does not give. With only a few hundred, the cache would refill before
 * the first timeout.
 */
const HOT_KEYS = 10_000;
const BEGINS_MS = 1000;

export async function validateMetastable(system: System): Promise<Comparison[]> {
  const peak = await simulate(system, { perSecond: 2850, lossS: 7, untilS: 12 });
  const healthy = requestsIn(peak, 0, 7);
  const amplification = queriesIn(peak, 9, 12) / 3 / (queriesIn(peak, 0, 7) / 7);
  const comparisons = [
    judged({
      table,
      what: "2,850/s, warm: hit ratio",
      published: HIT_RATIO,
      ...measuredShare(healthy.filter(isHit).length, healthy.length),
    }),
    claim("2,850/s, warm: all requests succeed", true, healthy.every(isAnswered)),
  ];
  const beyond = requestsIn(await simulate(system, { perSecond: 4000, untilS: 5 }), 0, 5);
  comparisons.push(
    claim("4,000/s, warm: all requests succeed", false, beyond.every(isAnswered)),
    judged(
      { table, what: "2,850/s, emptied: times more queries", published: 10, ...exactly(amplification) },
      0.5,
    ),
    claim("2,850/s, emptied: recovers", false, !neverRecovers(peak)),
  );
  for (const perSecond of [400, 280]) {
    const outcome = await simulate(system, { perSecond, lossS: 1, untilS: 20 });
    comparisons.push(claim(`${perSecond}/s, emptied: recovers`, perSecond < 300, !neverRecovers(outcome)));
  }
  return comparisons;
}

/**
 * Simulates the cache, whose node restarts without its data at `lossS`. Times are in seconds after the first
 * request.
 */
function simulate(
  system: System,
  { perSecond, lossS, untilS }: { perSecond: number; lossS?: number; untilS: number },
): Promise<Outcome> {
  const keys = namesFrom(HOT_KEYS, "hot");
  const keyOf = (draw: Draw, index: number): string =>
    draw.uniform("hot") < HIT_RATIO ? draw.pick("key", keys) : `once${index}`;
  const plan = originPlan(
    system,
    { perSecond, fromMs: BEGINS_MS, untilMs: msAt(untilS), keyOf },
    {
      seed: 1,
      origin: { concurrency: 3, serviceTime: { kind: "constant", ms: 10 }, abandoned: "finish" },
      application: { reads: "cache-aside", timeoutMs: 1000, warm: { keys, untilMs: BEGINS_MS } },
      faults:
        lossS === undefined
          ? []
          : [{ kind: "crash", machine: "n1", startMs: msAt(lossS), endMs: msAt(lossS) + 1 }],
    },
  );
  return run(plan, { system, invariants: [] });
}

const msAt = (seconds: number): number => BEGINS_MS + 1000 * seconds;
const isBetween = (us: number, fromS: number, untilS: number): boolean =>
  us >= 1000 * msAt(fromS) && us < 1000 * msAt(untilS);

function requestsIn({ record }: Outcome, fromS: number, untilS: number): History {
  return workloadOperations(record).filter(({ callUs }) => isBetween(callUs, fromS, untilS));
}

function queriesIn({ record }: Outcome, fromS: number, untilS: number): number {
  return (record.origin?.arrivalsUs ?? []).filter((atUs) => isBetween(atUs, fromS, untilS)).length;
}

function claim(what: string, published: boolean, ours: boolean): Comparison {
  return judged({
    table,
    what,
    published: Number(published),
    ...exactly(Number(ours)),
    remark: "1 is yes, and 0 is no",
  });
}
