import { latestMembers, type MembersChange } from "../contract/members.ts";
import type { Plan } from "../contract/plan.ts";
import type { SystemNode } from "../contract/system-node.ts";
import type { BuiltWorld } from "../world/world.ts";
import type { FaultGate } from "./fault-gate.ts";

/** Starts and ends programs, as an operator does whose machines find each other. */
export interface Mover extends Pick<SystemNode, "administer"> {
  administer(change: MembersChange): Promise<string | null>;
  /** Tells the program of a machine to end. Returns false if it cannot hand over what it holds. */
  terminate(machine: string): boolean;
}

/**
 * Machines that are added are started. Those that are drained hand over what they hold, and their programs end. Those that are
 * removed are lost at once, with their disks, and the cluster has to find out. That waits until the fault budget allows it.
 */
export function createMover(
  world: BuiltWorld,
  nodeOf: (machine: string) => SystemNode | undefined,
  gate: Pick<FaultGate, "lose">,
): Mover {
  /** The incarnations that were asked to leave. */
  const askedToLeave = new Map<string, number>();

  /** @returns whether it does that */
  function leave(machine: string, onLeft: () => void): boolean {
    const { incarnation } = world.machine(machine);
    if (askedToLeave.get(machine) === incarnation) return true;
    let isLeaving = false;
    world.machine(machine).enter(() => {
      const leaving = nodeOf(machine)?.leave?.() ?? null;
      if (leaving === null) return;
      isLeaving = true;
      askedToLeave.set(machine, incarnation);
      void leaving.then(() => {
        if (world.machine(machine).incarnation === incarnation) onLeft();
      });
    });
    return isLeaving;
  }

  /** Whether the machine was replaced, and no place is free for it. It then never gets ready, and has nothing to hand over. */
  function standsBy(machine: string): boolean {
    const latest = latestMembers(
      world.machines.map((id) => ({ members: nodeOf(id)?.members?.() ?? undefined })),
    );
    return (
      latest?.standbys?.includes(machine) === true &&
      !latest.isChanging &&
      latest.members.every((id) => world.isInUse(id))
    );
  }

  function drain(machine: string): void {
    const node = nodeOf(machine);
    if (node === undefined || !world.isInUse(machine)) return;
    if (node.leave === undefined) world.dismiss(machine, false);
    else if (!leave(machine, () => world.dismiss(machine, false)) && standsBy(machine))
      world.dismiss(machine, false);
  }

  function isReady(machine: string): boolean {
    const node = nodeOf(machine);
    return node !== undefined && (node.hasRecovered?.() !== false || standsBy(machine));
  }

  return {
    async administer(change) {
      const removed = change.remove.filter((machine) => world.isInUse(machine));
      if (removed.length > 0 && !gate.lose(removed)) return "other machines have not caught up yet";
      for (const machine of removed) world.dismiss(machine, true);
      for (const machine of change.add) world.employ(machine);
      for (const machine of change.drain) drain(machine);
      const isMade = change.add.every(isReady) && !change.drain.some((machine) => world.isInUse(machine));
      return isMade ? null : "under way";
    },
    terminate: (machine) => leave(machine, () => world.machine(machine).exit()),
  };
}

/** Machines that nobody has started yet. */
export function unusedAtFirst({ cluster }: Plan): readonly string[] {
  return cluster.discovery === true ? (cluster.spares ?? []) : [];
}
