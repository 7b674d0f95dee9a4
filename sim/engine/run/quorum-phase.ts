/**
 * The liveness check after the fault phase: a quorum is healed while one fault stays active, and the quorum's
 * clients must make progress.
 */
import { owesOnlyRecovery } from "../contract/conditional-promises.ts";
import { latestMembers, membersAtLast, movesMachines, withMembers } from "../contract/members.ts";
import { faultyClusterOf } from "../contract/plan.ts";
import { backgroundCause } from "../kernel/cause.ts";
import { WORLD_LANE } from "../kernel/kernel.ts";
import { type Fault, kindOfFault } from "../world/faults/index.ts";
import { type KeptFault, keptFaultOf, spareCountOf } from "./kept-fault.ts";
import { createProgressClients } from "./progress-clients.ts";
import { runUntil } from "./run-until.ts";
import { switchFault } from "./schedule-faults.ts";
import type { Simulation } from "./simulation.ts";

export interface QuorumPhase {
  readonly quorum: readonly string[];
  /**
   * The fault that was kept active while the quorum was tested, with its actual start and end. Null if the
   * policy needs all machines, or no fault of the plan can be prolonged.
   */
  readonly kept: Fault | null;
  /** See `Progress.retriedFromUs`. */
  readonly retriedFromUs?: number;
}

export async function runQuorumPhase(
  simulation: Simulation,
  { keepMs, limitMs }: { readonly keepMs: number; readonly limitMs: number },
): Promise<QuorumPhase> {
  const { plan, system, guarantees, kernel, nodes, operator, budget, observed } = simulation;
  const limitUs = Math.round(limitMs * 1000);
  const views = () =>
    kernel.inspect(() => [...nodes.values()].map((node) => ({ members: node.members?.() ?? undefined })));
  const planNow = () => withMembers(plan, latestMembers(views()), operator.unmade());
  const membersNow = () => system.workload.machines ?? membersAtLast(planNow());
  const { serve, hasServed, isNeeded } = createProgressClients(simulation, planNow, limitUs);

  /**
   * Waits until all members have recovered and joined. Only then can the cluster afford to lose machines to
   * the fault that stays active.
   */
  async function waitForAllMembers(): Promise<boolean> {
    if (system.tellsRecovery !== true) {
      const cluster = faultyClusterOf(plan);
      const hasOutages = plan.faults.some((each) => kindOfFault(each).outages(each, cluster).length > 0);
      return !hasOutages || serve(membersNow(), []);
    }
    const hasRecovered = (machine: string): boolean => nodes.get(machine)?.hasRecovered?.() === true;
    // When members are found by discovery, machines are stopped without telling the cluster. So also wait
    // until the cluster has noticed and removed them.
    const hasFoundOut = (): boolean =>
      !movesMachines(plan) ||
      (latestMembers(views())?.members ?? []).every((id) => membersNow().includes(id));
    const isStable = (): boolean =>
      operator.isDone() &&
      hasFoundOut() &&
      views().every(({ members }) => members?.isChanging !== true && members?.presumedDead === undefined) &&
      membersNow().every((machine) => kernel.inspect(() => hasRecovered(machine)));
    if (!(await runUntil(kernel, isStable, kernel.nowUs + limitUs))) return false;
    if (!mayStillRecover()) return true;
    // Requests make an idle cluster elect the leader from which a node recovers.
    if (!(await serve(membersNow(), []))) return false;
    await kernel.run(kernel.nowUs + Math.round((plan.phases.settleMs - plan.phases.healMs) * 1000));
    return true;
  }

  /** Whether a machine may have lost its data, and cannot tell when it has them again. */
  function mayStillRecover(): boolean {
    const cluster = faultyClusterOf(plan);
    const hasLostData =
      !budget.isDurable || plan.faults.some((each) => kindOfFault(each).forgets(each, cluster).length > 0);
    const isAssumed = [...nodes.values()].some((node) => node.isRecoveryAssumed === true);
    return hasLostData && isAssumed && observed.crashedAtUs.size > 0;
  }

  function faultToKeep(): KeptFault | null {
    const members = membersNow();
    const spareCount = spareCountOf(plan, guarantees, members.length, system.parametersOf?.(plan));
    const dispensable = members.filter((machine) => !isNeeded(machine, members));
    return keptFaultOf(plan, dispensable, spareCount, system.tellsRecovery === true);
  }

  async function turn(fault: Fault, to: "start" | "stop"): Promise<void> {
    const cause = backgroundCause(`fault/kept/${to}`);
    kernel.schedule(kernel.nowUs, cause.hash, WORLD_LANE, cause, () => switchFault(simulation, fault, to));
    await kernel.run(kernel.nowUs);
  }

  const mayKeep = plan.changes !== undefined || faultToKeep() !== null;
  const kept = mayKeep && (await waitForAllMembers()) ? faultToKeep() : null;
  if (kept === null) {
    const quorum = membersNow();
    if (!hasServed()) await serve(quorum, []);
    return { quorum, kept: null };
  }
  const { outsiders } = kept;
  const quorum = membersNow().filter((machine) => !outsiders.includes(machine));
  const keptUntilUs = kernel.nowUs + Math.round(keepMs * 1000);
  const fault = { ...kept.fault, startMs: kernel.nowUs / 1000, endMs: keptUntilUs / 1000 };
  await turn(fault, "start");
  // Check again later, because some systems make progress at first, and stall when a queue has filled or a
  // timer has fired.
  let hasProgressed = await serve(quorum, outsiders);
  if (hasProgressed && kernel.nowUs < keptUntilUs) {
    await kernel.run(keptUntilUs);
    hasProgressed = await serve(quorum, outsiders);
  }
  fault.endMs = kernel.nowUs / 1000;
  await turn(fault, "stop");
  if (hasProgressed || !owesOnlyRecovery(plan, guarantees)) return { quorum, kept: fault };
  const retriedFromUs = kernel.nowUs;
  await serve(membersNow(), []);
  return { quorum, kept: fault, retriedFromUs };
}
