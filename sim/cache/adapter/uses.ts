/** What a plan uses of the cache and its policy. */
import type { Policy } from "../../../src/index.ts";
import { fewestMembers } from "../../engine/contract/members.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { promisedUntil } from "../../engine/contract/conditional-promises.ts";
import { parseSubject, promisesOf } from "../../engine/contract/subject-text.ts";
import { memoized } from "../../engine/kernel/collections.ts";
import { steadyLoss } from "../../engine/run/loss-budget.ts";
import { evicts, usesLru } from "./cache-settings.ts";
import { isApiOperation } from "../workload/api-names.ts";
import { isRedisOperation } from "../workload/redis-input.ts";

const names = new WeakMap<Plan["operations"], readonly string[]>();

/** The name of each kind of operation in a plan. Every start of a node asks for them several times. */
function namesIn({ operations, traffic }: Plan): readonly string[] {
  return memoized(names, operations, () => [
    ...new Set([...operations.map(({ f }) => f), ...Object.keys(traffic?.mix ?? {})]),
  ]);
}

/** Whether clients do more than read and write single keys. */
export function hasApiOperations(plan: Plan): boolean {
  return namesIn(plan).some(isApiOperation) || sendsSeveralCommands(plan);
}

/** Whether clients send pipelines or transactions. */
export function sendsSeveralCommands(plan: Plan): boolean {
  return namesIn(plan).some(isRedisOperation);
}

/** Whether the cache counts other operations than clients ask for. */
export function countsOthers(plan: Plan): boolean {
  return plan.protocol !== undefined || hasApiOperations(plan);
}

/** A node that is alone answers a `peek` by itself, which its journal does not record. The server and API operations peek. */
export function mayPeekAlone(plan: Plan): boolean {
  return mayBeAlone(plan) && countsOthers(plan);
}

/** Whether the cluster may have a single member at some time. */
export function mayBeAlone(plan: Plan): boolean {
  const { discovery = false, replication } = plan.cluster;
  return discovery ? replication === 1 : fewestMembers(plan) === 1;
}

/** Not with a protocol: its clients could not tell a near copy, or an outdated generation of a namespace, from what is present. */
export function usesNearCopies(plan: Plan, { acknowledgedBy }: Policy): boolean {
  return acknowledgedBy !== undefined && namesIn(plan).includes("near") && plan.protocol === undefined;
}

/** Whether near copies can be judged: what was replaced must not come back, at least until the policy is excused. */
export function promisesNearCopies(plan: Plan, guarantees: Policy): boolean {
  return (
    usesNearCopies(plan, guarantees) &&
    (isRegular(plan, guarantees) || promisedUntil(guarantees).includes("linearizable"))
  );
}

/** Whether nothing goes wrong in the whole run, and no message is lost. Members may change. */
export function isCalm(plan: Plan): boolean {
  return plan.faults.length === 0 && steadyLoss(plan) === 0;
}

/** Whoever waits for an answer that was lost asks again after three seconds, and a little later. */
const NOTICED_MS = 5000;

/** Whether nothing goes wrong for as long as a client waits from now on, and everybody has got over what went wrong before. */
export function isCalmAt(plan: Plan, nowMs: number): boolean {
  const isOver = ({ startMs, endMs, when }: Plan["faults"][number]): boolean =>
    when === undefined && (endMs + NOTICED_MS < nowMs || startMs > nowMs + plan.deadlineMs);
  const mayBeKept = plan.progress?.keepMs !== undefined && nowMs + plan.deadlineMs >= plan.phases.healMs;
  return steadyLoss(plan) === 0 && plan.faults.every((fault) => !mayBeKept && isOver(fault));
}

/** Whether a read finds every write that was confirmed before, whatever happens. */
export function findsAll(plan: Plan, guarantees: Policy): boolean {
  const isUndisturbed = plan.faults.length === 0 && plan.changes === undefined;
  const isPromised = isUndisturbed && promisedUntil(guarantees).includes("linearizable");
  return (isPromised || isRegular(plan, guarantees)) && !evicts(plan);
}

/** Whether no read finds anything older than what was confirmed before, whatever happens. */
export function isRegular({ policy, cluster }: Plan, guarantees: Policy): boolean {
  return promisesOf(
    guarantees,
    parseSubject(policy, guarantees.parameters)?.parameters ?? {},
    cluster.replication,
  ).includes("regular");
}

/** Whether the network flips bits, always or during a fault. */
export function corrupts({ faults, network }: Pick<Plan, "faults" | "network">): boolean {
  const settings = [network, network.crossZone, ...(network.links ?? [])];
  return faults.some(({ kind }) => kind === "corrupt") || settings.some((each) => (each?.corrupt ?? 0) > 0);
}

export function hasFault(
  { faults }: Pick<Plan, "faults">,
  ...kinds: readonly Plan["faults"][number]["kind"][]
): boolean {
  return faults.some(({ kind }) => kinds.includes(kind));
}

/** Whether a fault may have damaged or exchanged a write-ahead log by this time of the run. */
export function mayHaveSpoiledLog(plan: Plan, nowMs = Infinity): boolean {
  return isScripted(plan) || plan.faults.some((fault) => spoilsLog(fault) && fault.startMs <= nowMs);
}

export function spoilsLog({ kind }: Plan["faults"][number]): boolean {
  return kind === "bit-rot" || kind === "older-disk" || kind === "foreign-disk";
}

/** A script injects faults and calls the cache as it goes, so its plan does not say what happens. */
function isScripted({ clients, application, traffic }: Plan): boolean {
  return clients.length === 0 && application === undefined && traffic === undefined;
}

/** Whether keys may be deleted all at once, which leaves no tombstones. */
export function mayFlush(plan: Plan): boolean {
  return plan.protocol === "flushes" || isScripted(plan);
}

/** Whether the cluster may leave its first epoch: by a change of members, by a flush, or to fence off an absent node. */
export function mayChangeEpoch(plan: Plan): boolean {
  return plan.changes !== undefined || plan.cluster.discovery === true || mayFlush(plan) || usesLru(plan);
}
