/**
 * Finds out, for each write of a run, whether it would have survived if nothing had replaced it. The write is repeated at the same
 * time and under the same faults, as the last write of a probe key that never expires and is read at the end.
 *
 * A key that is written only once would not do. Policies lose writes in conflicts, and some fail over only the keys that are in use.
 * So a probe key also gets the writes that came before from other machines, and a read during the next fault.
 */
import { type Operation, REFUSED } from "../../contract/history.ts";
import { membersAtLast } from "../../contract/members.ts";
import { CLIENTS_MAX, type Plan, type PlanOperation } from "../../contract/plan.ts";
import type { System } from "../../contract/system.ts";
import type { Asked } from "../../contract/workload.ts";
import { drawAudit } from "../../plan/draw/draw-plan-audit.ts";
import { keyLedBy } from "../../plan/draw/leader-placement.ts";
import type { Outcome } from "../../run/outcome.ts";
import { byKey } from "../by-key.ts";
import { acknowledgedWritesSurvive } from "../invariants/acknowledged-writes-survive.ts";
import { dueUsOf, isRead, workloadOperations } from "./workload-operations.ts";

const PREFIX = "probe:";
const EARLIER_WRITES_MAX = 2;
/** Of more writes, an even sample is probed. */
const PROBES_MAX = 2000;
/** The final reads get this much time for each key, and are repeated up to the limit if they fail. */
const READ_BACK = { msPerKey: 2, limitMs: 5000 };

/** Null if the system has no probes, or the run has no writes. */
export function probedPlan({ plan, record }: Outcome, system: System): Plan | null {
  const { durabilityProbe, audit: read } = system.workload;
  if (durabilityProbe === undefined || read === null) return null;
  const planned = new Map(plan.operations.map((each) => [each.id, each]));
  const plannedOf = ({ id }: Operation): PlanOperation => planned.get(id) as PlanOperation;
  const attempts = workloadOperations(record).filter(({ id, error }) => planned.has(id) && error !== REFUSED);
  const writeOf = (operation: Operation): Asked | null => durabilityProbe.write(plannedOf(operation));
  const writes = attempts.filter((each) => writeOf(each) !== null);
  if (writes.length === 0) return null;

  // With CPU costs, the load must stay about the same: fewer writes are probed, and the reads remain.
  const hasCpu = plan.cpu !== undefined;
  const stride = Math.max(hasCpu ? EARLIER_WRITES_MAX + 1 : 1, Math.ceil(writes.length / PROBES_MAX));
  const repeated = (
    operation: Operation,
    asked: Asked | null,
    key: string,
    id = `${operation.id}/${key}`,
  ): PlanOperation => ({
    id,
    client: plannedOf(operation).client,
    atMs: dueUsOf(operation) / 1000,
    f: read,
    ...asked,
    key,
  });
  const operations = [
    ...plan.operations.filter(
      ({ atMs, afterMs }) => atMs < (plan.measuredFromMs ?? 0) && afterMs === undefined,
    ),
    ...attempts.filter((each) => hasCpu && isRead(each)).map((each) => repeated(each, null, each.key)),
  ];
  const successes = byKey(attempts.filter(({ result }) => result === "ok"));
  /** By key: the latest acknowledged write of each machine, the newest first. */
  const latest = new Map<string, Operation[]>();
  const keys: string[] = [];
  for (const [index, write] of writes.entries()) {
    const earlier = (latest.get(write.key) ?? []).filter(({ machine }) => machine !== write.machine);
    if (write.result === "ok") latest.set(write.key, [write, ...earlier]);
    if (index % stride !== 0) continue;
    const name = `${PREFIX}${index + 1}`;
    const key = keyLedBy(name, system.primaries?.(write.key, plan) ?? [], plan, system) ?? name;
    const later = lastInNextFault(write, successes.get(write.key) ?? [], plan);
    keys.push(key);
    operations.push(
      ...earlier
        .filter(({ returnUs }) => returnUs < write.callUs)
        .slice(0, EARLIER_WRITES_MAX)
        .map((each) => repeated(each, writeOf(each), key)),
      repeated(write, writeOf(write), key, key),
      ...(later === undefined ? [] : [repeated(later, null, key)]),
    );
  }
  const thresholds = Object.entries(plan.thresholds ?? {}).filter(
    ([name]) => !durabilityProbe.capacityLimits.includes(name),
  );
  // The due times are those of the run, whose phases may have been longer than planned.
  const { phases } = record.plan;
  return withFinalReads(
    { ...plan, operations, phases, thresholds: Object.fromEntries(thresholds) },
    keys,
    read,
  );
}

/** The last operation of another machine between a write and the next end of a fault. */
function lastInNextFault(
  write: Operation,
  operations: readonly Operation[],
  { faults }: Plan,
): Operation | undefined {
  const endUs = Math.min(...faults.map(({ endMs }) => endMs * 1000).filter((us) => us > write.callUs));
  if (endUs === Infinity) return undefined;
  return operations.findLast(
    ({ machine, callUs, returnUs }) =>
      machine !== write.machine && callUs > write.returnUs && returnUs < endUs,
  );
}

function withFinalReads(plan: Plan, keys: readonly string[], read: string): Plan {
  const { operations, phases, deadlineMs } = plan;
  const active = new Set(operations.map(({ client }) => client));
  const clients = plan.clients.filter(({ id }) => active.has(id));
  const endMs = phases.endMs + READ_BACK.msPerKey * keys.length;
  const audit = drawAudit(keys, read, {
    machines: membersAtLast(plan),
    auditorsMax: CLIENTS_MAX - clients.length,
    deadlineMs,
    settleMs: phases.settleMs,
    endMs,
  });
  return {
    ...plan,
    measurement: "open-loop",
    clients: [...clients, ...audit.clients],
    operations: [...operations, ...audit.operations],
    phases: { ...phases, endMs },
    progress: { limitMs: READ_BACK.limitMs },
    monitors: "basic",
  };
}

/** An acknowledged write is lost if a final read finds nothing or an older value, or if no machine can read its key at all. */
export function countLosses({ record }: Outcome): NonNullable<Outcome["probedWrites"]> {
  const settleUs = Math.round(record.plan.phases.settleMs * 1000);
  const succeeded = record.history.filter(({ result }) => result === "ok");
  const readable = new Set(succeeded.filter(({ callUs }) => callUs >= settleUs).map(({ key }) => key));
  const replaced = new Set(acknowledgedWritesSurvive.check(record).map(({ key }) => key));
  const probes = succeeded.filter(({ id }) => id.startsWith(PREFIX));
  return {
    acknowledged: probes.length,
    lost: probes.filter(({ key }) => replaced.has(key) || !readable.has(key)).length,
  };
}
