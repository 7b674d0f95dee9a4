/** After the faults, a quorum is healed and one fault stays. Clients of that quorum must make progress. */
import { latestMembers, membersAtLast, movesMachines, withMembers } from "../contract/members.ts";
import { PROGRESS_CLIENT } from "../contract/history.ts";
import { clusterOf, type PlanOperation } from "../contract/plan.ts";
import { backgroundCause } from "../kernel/cause.ts";
import { createDraw } from "../kernel/draw.ts";
import { WORLD_LANE } from "../kernel/kernel.ts";
import { type Fault, kindOfFault, outagesOf } from "../world/faults/index.ts";
import { type KeptFault, keptFaultOf, spareCountOf } from "./kept-fault.ts";
import { runUntil } from "./run-until.ts";
import { switchFault } from "./schedule-faults.ts";
import type { Simulation } from "./simulation.ts";

export interface QuorumPhase {
  /** The machines that had to serve their clients. */
  readonly quorum: readonly string[];
  /** With the times at which it ran. Null if the subject needs all machines, or no fault of the plan can last. */
  readonly kept: Fault | null;
}

/** In a large cluster, only so many machines get a client. */
const CLIENTS_MAX = 5;
/** How many names a client tries for its key. */
const NAMES_MAX = 32;

export async function runQuorumPhase(
  simulation: Simulation,
  { keepMs, limitMs }: { readonly keepMs: number; readonly limitMs: number },
): Promise<QuorumPhase> {
  const { plan, system, guarantees, kernel, nodes, clients, operator } = simulation;
  const limitUs = Math.round(limitMs * 1000);
  const views = () =>
    kernel.inspect(() => [...nodes.values()].map((node) => ({ members: node.members?.() ?? undefined })));
  const planNow = () => withMembers(plan, latestMembers(views()));
  const membersNow = () => system.workload.machines ?? membersAtLast(planNow());
  let round = 0;

  /** Each client performs its operations in turn, and repeats each until it succeeds. @returns whether all have */
  async function serve(quorum: readonly string[], outsiders: readonly string[]): Promise<boolean> {
    const untilUs = kernel.nowUs + limitUs;
    const served = quorum.slice(0, CLIENTS_MAX);
    const results: boolean[] = [];
    round++;
    for (const machine of served) {
      const client = `${PROGRESS_CLIENT}${machine}`;
      const key = keyOf(machine, outsiders);
      const ask = (id: string) => system.workload.progress?.(plan, id, createDraw(plan.seed).at(id)) ?? [];
      const goOn = (step: number): void => {
        const id = `${client}#${round}.${step + 1}`;
        if (step >= ask(id).length) return void results.push(true);
        const attempt = (name: string) =>
          ({ id: name, client, key, ...(readIfFull() ?? ask(name)[step]) }) as PlanOperation;
        clients.insist(attempt, id, machine, untilUs, (isDone) =>
          isDone ? goOn(step + 1) : results.push(false),
        );
      };
      goOn(0);
    }
    await runUntil(kernel, () => results.length === served.length, Infinity);
    return results.every(Boolean);
  }

  /** A full machine may refuse a new key for good. A read may have to complete such a write, so it takes another key. */
  function readIfFull(): Pick<PlanOperation, "f" | "key"> | undefined {
    const { audit } = system.workload;
    const isFull = kernel.inspect(() => [...nodes.values()].some((node) => node.isFull?.() === true));
    return isFull && audit !== null ? { f: audit, key: "progress-unwritten" } : undefined;
  }

  /** A key of its own, so that the workload's keys stay as the faults left them. It misses a replica, but not the primary. */
  function keyOf(machine: string, outsiders: readonly string[]): string {
    if (!system.workload.isKeyed) return plan.operations[0]?.key ?? "k1";
    const made = planNow();
    const names = Array.from({ length: NAMES_MAX }, (_, number) => `progress-${machine}-${number + 1}`);
    const isOutside = (owner: string | undefined): boolean => outsiders.includes(owner ?? "");
    const needsPrimary = guarantees?.faultBudget?.needs === "primary";
    const isTelling = (key: string): boolean => {
      const owners = system.owners(key, made) ?? [];
      return owners.some(isOutside) && !(needsPrimary && isOutside(owners[0]));
    };
    return (outsiders.length === 0 ? undefined : names.find(isTelling)) ?? (names[0] as string);
  }

  /** A machine that still catches up, or joins, is one that the subject is doing without already. */
  async function isWhole(): Promise<boolean> {
    if (system.tellsRecovery !== true) {
      const cluster = clusterOf(plan);
      const hasOutages = plan.faults.some((each) => outagesOf(kindOfFault(each), each, cluster).length > 0);
      return !hasOutages || serve(membersNow(), []);
    }
    const hasRecovered = (machine: string): boolean => nodes.get(machine)?.hasRecovered?.() === true;
    // Where machines are ended without a word, the others take a while to find out.
    const hasFoundOut = (): boolean =>
      !movesMachines(plan) ||
      (latestMembers(views())?.members ?? []).every((id) => membersNow().includes(id));
    const isStable = (): boolean =>
      operator.isDone() &&
      hasFoundOut() &&
      views().every(({ members }) => members?.isChanging !== true) &&
      membersNow().every((machine) => kernel.inspect(() => hasRecovered(machine)));
    return runUntil(kernel, isStable, kernel.nowUs + limitUs);
  }

  function faultToKeep(): KeptFault | null {
    const members = membersNow();
    const spareCount = spareCountOf(plan, guarantees, members.length, system.parametersOf?.(plan));
    return keptFaultOf(plan, members, spareCount, system.tellsRecovery === true);
  }

  async function turn(fault: Fault, to: "start" | "stop"): Promise<void> {
    const cause = backgroundCause(`fault/kept/${to}`);
    kernel.schedule(kernel.nowUs, cause.hash, WORLD_LANE, cause, () => switchFault(simulation, fault, to));
    await kernel.run(kernel.nowUs);
  }

  const mayKeep = plan.changes !== undefined || faultToKeep() !== null;
  const kept = mayKeep && (await isWhole()) ? faultToKeep() : null;
  if (kept === null) {
    const quorum = membersNow();
    if (round === 0) await serve(quorum, []);
    return { quorum, kept: null };
  }
  const { outsiders } = kept;
  const quorum = membersNow().filter((machine) => !outsiders.includes(machine));
  const keptUntilUs = kernel.nowUs + Math.round(keepMs * 1000);
  const fault = { ...kept.fault, startMs: kernel.nowUs / 1000, endMs: keptUntilUs / 1000 };
  await turn(fault, "start");
  // Some systems get on at first, and stall when a queue has filled or a timer has fired.
  if ((await serve(quorum, outsiders)) && kernel.nowUs < keptUntilUs) {
    await kernel.run(keptUntilUs);
    await serve(quorum, outsiders);
  }
  fault.endMs = kernel.nowUs / 1000;
  await turn(fault, "stop");
  return { quorum, kept: fault };
}
