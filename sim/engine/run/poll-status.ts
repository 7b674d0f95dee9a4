import type { StatusSample, StatusSamples } from "../contract/node-status.ts";
import type { SystemNode } from "../contract/system-node.ts";
import { backgroundCause } from "../kernel/cause.ts";
import { pushTo } from "../kernel/collections.ts";
import { type Kernel, WORLD_LANE } from "../kernel/kernel.ts";
import type { World } from "../world/world.ts";

const PERIOD_US_MIN = 250_000;
/** The period grows with the elapsed time, so a run that lasts for days needs only a few thousand polls. */
const PERIOD_SHARE = 1 / 200;

/** @returns the samples, which grow as the run goes on */
export function pollStatus(
  kernel: Kernel,
  world: World,
  nodes: ReadonlyMap<string, SystemNode>,
): StatusSamples {
  const samples = new Map<string, StatusSample[]>();
  const cause = backgroundCause("poll-status");

  function sample(node: SystemNode, machine: string): void {
    const status = node.status?.() ?? null;
    if (status === null) return;
    const stored = new Map(node.replicas().map(({ key, value }) => [key, value]));
    pushTo(samples, machine, {
      ...status,
      stored,
      members: node.members?.() ?? null,
      incarnation: world.machine(machine).incarnation,
      atUs: kernel.nowUs,
    });
  }

  function scheduleNext(): void {
    const periodUs = Math.max(PERIOD_US_MIN, Math.round(kernel.nowUs * PERIOD_SHARE));
    kernel.schedule(kernel.nowUs + periodUs, cause.hash, WORLD_LANE, cause, () => {
      kernel.inspect(() => nodes.forEach(sample));
      scheduleNext();
    });
  }

  scheduleNext();
  return samples;
}
