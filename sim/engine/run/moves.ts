import { latestMembers, type MembersChange } from "../contract/members.ts";
import type { Plan } from "../contract/plan.ts";
import type { SystemNode } from "../contract/system-node.ts";
import type { BuiltWorld } from "../world/world.ts";
import type { FaultGate } from "./fault-gate.ts";

/**
 * Changes the membership of a cluster with discovery, by starting and stopping machines as an operator would.
 */
export interface Mover extends Pick<SystemNode, "administer"> {
  administer(change: MembersChange): Promise<string | null>;
  /** Asks the program on a machine to shut down. Returns false if it cannot hand over its data. */
  terminate(machine: string): boolean;
}

/**
 * Added machines are started. Drained machines hand over their data, and then stop. Removed machines are
 * destroyed with their disks as soon as the fault budget allows it, and the cluster has to detect the loss.
 */
export function createMover(
  world: BuiltWorld,
  nodeOf: (machine: string) => SystemNode | undefined,
  gate: Pick<FaultGate, "lose">,
): Mover {
  const askedToLeave = new Map<string, number>();

  /** Asks a machine's node to leave the cluster. @returns whether it has begun to leave */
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

  /**
   * Whether the machine is a standby: another machine has replaced it as a member, and the cluster needs no
   * further member. A standby never becomes ready, and has no data to hand over.
   */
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

/** The machines that are not running when the run begins: the spares of a cluster with discovery. */
export function unusedAtFirst({ cluster }: Plan): readonly string[] {
  return cluster.discovery === true ? (cluster.spares ?? []) : [];
}
