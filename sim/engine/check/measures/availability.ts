import type { Operation } from "../../contract/history.ts";
import type { Outcome } from "../../run/outcome.ts";
import type { Plan } from "../../contract/plan.ts";
import { type Figure, ratio, samples } from "./measure.ts";
import {
  dueUsOf,
  isAnswered,
  isHit,
  isRead,
  isWrite,
  receivedUsOf,
  workloadOperations,
} from "./workload-operations.ts";

export function availability(counts: (operation: Operation) => boolean): (outcome: Outcome) => Figure {
  return ({ record }) => answeredOf(workloadOperations(record).filter(counts));
}

/** The availability of the operations that were due while a fault was active. */
export function faultAvailability({ record }: Outcome): Figure {
  const windows = record.plan.faults.map(({ startMs, endMs }) => ({
    fromUs: startMs * 1000,
    untilUs: endMs * 1000,
  }));
  const isFaulty = (operation: Operation): boolean =>
    windows.some(({ fromUs, untilUs }) => dueUsOf(operation) >= fromUs && dueUsOf(operation) < untilUs);
  return answeredOf(workloadOperations(record).filter(isFaulty));
}

/**
 * The availability of the operations sent to one side of a partition. Two equal halves are both minorities.
 */
export function sideAvailability(side: Side): (outcome: Outcome) => Figure {
  return ({ record }) => answeredOf(onSide(record.plan, workloadOperations(record), side));
}

type Side = "majority" | "minority";

/** The partition shapes that have two fully separated sides. One-way cuts, bridges and rings do not. */
const SIDED: ReadonlySet<unknown> = new Set([
  "halves",
  "isolate-one",
  "random-split",
  "zone-outage",
  "sides",
]);

interface Cut {
  readonly fromUs: number;
  readonly untilUs: number;
  readonly sides: ReadonlyMap<string, Side>;
}

function cutsOf({ faults, cluster }: Plan): Cut[] {
  return faults.flatMap((fault) => {
    if (fault.kind !== "partition" || !("shape" in fault) || !SIDED.has(fault.shape)) return [];
    if (fault.shape === "sides" && fault.left.length + fault.right.length < cluster.machines.length)
      return [];
    // Skip flapping partitions, which are healed for half of the time.
    if ("periodMs" in fault && fault.periodMs !== undefined) return [];
    const sides = [fault.left, fault.right].flatMap((machines: readonly string[]) => {
      const side: Side = 2 * machines.length > cluster.machines.length ? "majority" : "minority";
      return machines.map((machine) => [machine, side] as const);
    });
    return [{ fromUs: fault.startMs * 1000, untilUs: fault.endMs * 1000, sides: new Map(sides) }];
  });
}

function onSide(plan: Plan, operations: readonly Operation[], side: Side): readonly Operation[] {
  const cuts = cutsOf(plan);
  if (cuts.length === 0) return [];
  return operations.filter((operation) => {
    const [dueUs, machine] = [dueUsOf(operation), operation.remote?.home ?? operation.machine];
    const during = cuts.filter(({ fromUs, untilUs }) => dueUs >= fromUs && dueUs < untilUs);
    // With overlapping partitions, a machine counts as a minority if any of them puts it in one.
    const sides = new Set(during.map(({ sides: sideOf }) => sideOf.get(machine)));
    return side === "minority" ? sides.has("minority") : sides.has("majority") && !sides.has("minority");
  });
}

function answeredOf(operations: readonly Operation[]): Figure {
  return ratio(operations.filter(isAnswered).length, operations.length);
}

export function hitRatio({ record }: Outcome): Figure {
  const reads = workloadOperations(record).filter(isRead);
  const answered = reads.filter(isAnswered);
  // With an origin, failed reads count too. Misses fail first under overload, so omitting failures would
  // raise the hit ratio.
  return ratio(answered.filter(isHit).length, (record.plan.origin === undefined ? answered : reads).length);
}

/**
 * Milliseconds from the due time to the response. A failure is `Infinity`, so it ranks above every success.
 */
export function readLatency({ record }: Outcome): Figure {
  return latency(workloadOperations(record).filter(isRead));
}

/** Like `readLatency`, for all other operations. */
export function writeLatency({ record }: Outcome): Figure {
  return latency(workloadOperations(record).filter(isWrite));
}

/** Wraps a latency measure so that it leaves out failed operations. */
export function ofSuccesses(latencyOf: (outcome: Outcome) => Figure): (outcome: Outcome) => Figure {
  return (outcome) => {
    const figure = latencyOf(outcome);
    return figure.kind === "samples" ? samples(figure.values.filter(Number.isFinite)) : figure;
  };
}

function latency(operations: readonly Operation[]): Figure {
  return samples(
    operations.map((each) => (isAnswered(each) ? (receivedUsOf(each) - dueUsOf(each)) / 1000 : Infinity)),
  );
}
