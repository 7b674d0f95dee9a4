/**
 * Two things cannot be seen in the run of a workload: the loss of a write that is overwritten or expires, and the cost of an idle
 * cluster. Each gets a further run with the same seed, so that its traffic disturbs no other measure.
 */
import { REFUSED } from "../../contract/history.ts";
import { membersAtLast } from "../../contract/members.ts";
import { CLIENTS_MAX, type Plan, type PlanOperation, withFixedPhases } from "../../contract/plan.ts";
import type { System } from "../../contract/system.ts";
import { drawAudit } from "../../plan/draw/draw-plan-audit.ts";
import { keyLedBy } from "../../plan/draw/leader-placement.ts";
import type { Outcome } from "../../run/outcome.ts";
import { run } from "../../run/run.ts";
import type { RunOptions } from "../../run/run-options.ts";
import { byKey } from "../by-key.ts";
import type { Measure } from "./measure.ts";
import { workloadOperations } from "./workload-operations.ts";

/** Adds the results of the companion runs that the measures need to an outcome. */
export async function withCompanionRuns(
  outcome: Outcome,
  measures: readonly Measure[],
  { system, isAborted }: Pick<RunOptions, "system" | "isAborted">,
): Promise<Outcome> {
  const needs = (name: Measure["companion"]): boolean => measures.some(({ companion }) => companion === name);
  const options = { system, isAborted, invariants: [] };
  const probed = needs("probed-writes") ? probedPlan(outcome, system) : null;
  return {
    ...outcome,
    ...(probed !== null && { probedWrites: countLosses(await run(probed, options)) }),
    ...(needs("idle") && { idle: (await run(idlePlan(outcome.plan), options)).statistics.window }),
  };
}

const PROBE_PREFIX = "write-once:";
/** The final reads get this much time for each key, and are repeated up to the limit if they fail. */
const READ_BACK = { msPerKey: 2, limitMs: 5000 };

/** The same arrivals and faults, but each write has a key of its own, with the same primary. Null if nothing can be probed. */
function probedPlan({ plan, record }: Outcome, system: System): Plan | null {
  const { durabilityProbe, audit: read } = system.workload;
  if (durabilityProbe === undefined || read === null) return null;
  const { settleMs } = plan.phases;
  const measured = new Set(
    workloadOperations(record).flatMap(({ id, error }) => (error === REFUSED ? [] : id)),
  );
  const keys: string[] = [];
  const operations = plan.operations
    .filter(({ atMs }) => atMs < settleMs)
    .map((operation): PlanOperation => {
      const write = measured.has(operation.id) ? durabilityProbe.write(operation) : null;
      if (write === null) return operation;
      const name = `${PROBE_PREFIX}${keys.length + 1}`;
      const key = keyLedBy(name, system.primaries?.(operation.key, plan) ?? [], plan, system) ?? name;
      keys.push(key);
      return { ...operation, ...write, key };
    });
  if (keys.length === 0) return null;
  const active = new Set(operations.map(({ client }) => client));
  const clients = plan.clients.filter(({ id }) => active.has(id));
  const endMs = plan.phases.endMs + READ_BACK.msPerKey * keys.length;
  const audit = drawAudit(keys, read, {
    machines: membersAtLast(plan),
    auditorsMax: CLIENTS_MAX - clients.length,
    deadlineMs: plan.deadlineMs,
    settleMs,
    endMs,
  });
  const thresholds = Object.entries(plan.thresholds ?? {}).filter(
    ([name]) => !durabilityProbe.capacityLimits.includes(name),
  );
  return {
    ...plan,
    clients: [...clients, ...audit.clients],
    operations: [...operations, ...audit.operations],
    phases: { ...plan.phases, endMs },
    progress: { ...plan.progress, limitMs: READ_BACK.limitMs },
    thresholds: Object.fromEntries(thresholds),
    monitors: "basic",
  };
}

/** An acknowledged write is lost if a final read does not find it, or if no machine can read it at all. */
function countLosses({ record }: Outcome): NonNullable<Outcome["probedWrites"]> {
  let [acknowledged, lost] = [0, 0];
  for (const [key, [write, ...reads]] of byKey(record.history)) {
    if (!key.startsWith(PROBE_PREFIX) || write?.kind !== "set" || write.result !== "ok") continue;
    const answered = reads.filter(({ result }) => result === "ok");
    acknowledged++;
    if (answered.length === 0 || answered.some(({ value }) => value !== write.value)) lost++;
  }
  return { acknowledged, lost };
}

/** A few operations come first, because a policy may start its background work only when it has data. */
const IDLE = { operations: 100, lastsMs: 30_000 };

function idlePlan(plan: Plan): Plan {
  const { healMs, settleMs, endMs: fromMs } = plan.phases;
  const endMs = fromMs + IDLE.lastsMs;
  return {
    ...withFixedPhases(plan),
    operations: plan.operations.filter(({ atMs }) => atMs < settleMs).slice(0, IDLE.operations),
    faults: [],
    measurement: plan.measurement ?? "open-loop",
    measuredFromMs: fromMs,
    phases: { healMs, settleMs: endMs, endMs },
    monitors: "basic",
  };
}
