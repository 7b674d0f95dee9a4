/** Drives a simulation through the phases of its plan: faults, healing, settling, and the last reads. */
import { MachineStopped } from "../world/machines/hooks.ts";
import type { SettledMachine } from "../contract/invariant.ts";
import { movesMachines } from "../contract/members.ts";
import { hasRule } from "../contract/plan.ts";
import { needsSteps } from "../contract/program-steps.ts";
import { runUntilBooted } from "./boot-time.ts";
import { aimFaults } from "./aim/aim-faults.ts";
import { carryOut } from "./aim/inject.ts";
import { createFaultGate } from "./fault-gate.ts";
import { startOperator } from "./operator.ts";
import { LEAK_SAMPLES_MS, LeakSamples } from "./leak-samples.ts";
import { watchRejections } from "./rejections.ts";
import { scheduleFaults } from "./schedule-faults.ts";
import { describeError } from "../text/describe-error.ts";
import type { Simulation } from "./simulation.ts";
import type { PairResult } from "../contract/trials.ts";
import { AbortedError } from "../kernel/kernel.ts";
import type { RunOptions } from "./run.ts";

/** What was seen of the machines after the faults had ended. Nothing, for a system with a host. */
export interface QuietPhases {
  readonly settled: readonly SettledMachine[];
  readonly leftovers: LeakSamples;
  /** How many messages of each kind had been sent when the cluster had settled. */
  readonly sentBefore: ReadonlyMap<string | null, number> | null;
  readonly pairs?: readonly PairResult[];
}

export async function drivePhases(
  simulation: Simulation,
  { stopsUs = [], onBooted, isAborted }: RunOptions,
): Promise<QuietPhases> {
  const { plan, host, kernel, world, nodes } = simulation;
  const { rejections } = simulation.observed;
  const stopWatching = watchRejections((reason) => {
    // This error only ends the code of a machine that has just crashed. It may surface in any of its
    // promises.
    if (reason instanceof MachineStopped) return;
    rejections.push({ machine: null, message: `unhandled rejection: ${describeError(reason)}` });
  });
  try {
    const beginning = host?.begin(kernel, world);
    if (beginning !== undefined) await beginning;
    if (simulation.system.machines !== undefined && needsSteps(plan)) aimFaults(simulation);
    world.start();
    if (host?.ready !== undefined) await host.ready();
    if (plan.trials !== undefined) {
      const pairs = await runTrials(simulation, isAborted);
      return { settled: [], leftovers: new LeakSamples(), sentBefore: null, pairs };
    }
    schedulePlan(simulation);
    if (host === undefined && onBooted !== undefined) onBooted(await runUntilBooted(simulation));
    if (host === undefined) return await runAndLook(simulation, stopsUs);
    await runToEnd(simulation);
    return { settled: [], leftovers: new LeakSamples(), sentBefore: null };
  } finally {
    await host?.end();
    await stopWatching();
    for (const node of nodes.values()) node.cutOff?.();
  }
}

function runTrials(
  simulation: Simulation,
  isAborted: RunOptions["isAborted"],
): Promise<readonly PairResult[]> {
  const { plan, host, kernel, clients } = simulation;
  if (host?.runTrials === undefined)
    throw new RangeError(`${plan.system}: only simulated Node.js services have trials`);
  return host.runTrials({
    send: clients.send,
    inject(effect, target, injection) {
      const [startMs, endMs] = [kernel.nowUs / 1000, injection.untilUs / 1000];
      const lastsMs = (injection.untilUs - kernel.nowUs) / 1000;
      carryOut(simulation, { kind: "aimed", startMs, endMs, effect, target, number: 1, lastsMs }, injection);
    },
    async wait(ms) {
      if (isAborted?.(kernel.nowUs) === true) throw new AbortedError("the run was stopped");
      await kernel.run(kernel.nowUs + Math.round(ms * 1000));
    },
  });
}

/** How often a run looks whether it may end: after the last operation of a generated workload, and after an early audit. */
const STEP_MS = { last: 2000, audit: 50 };

async function runToEnd({ plan, system, kernel, clients }: Simulation): Promise<void> {
  const { settleMs, endMs } = plan.phases;
  const isEarly = hasRule(plan, "ends-after-audit");
  const awaited = plan.operations.filter(({ id, atMs }) =>
    isEarly ? atMs >= settleMs : id === system.workload.endsWith,
  );
  const stepMs = isEarly ? STEP_MS.audit : STEP_MS.last;
  for (let ms = settleMs + stepMs; awaited.length > 0 && ms < endMs; ms += stepMs) {
    await kernel.run(Math.round(ms * 1000));
    if (awaited.every(({ id }) => clients.hasEnded(id))) return;
  }
  await kernel.run(Math.round(endMs * 1000));
}

/** Schedules the faults, the operations of clients, and the changes of members. */
function schedulePlan({ plan, system, kernel, world, nodes, mover, clients, observed }: Simulation): void {
  const nowMs = (): number => kernel.nowUs / 1000;
  const gate = createFaultGate(plan, system, world, (machine) => nodes.get(machine), nowMs);
  scheduleFaults(plan, kernel, world, observed, gate);
  clients.start();
  startOperator(
    kernel,
    plan,
    world.moments,
    movesMachines(plan)
      ? { node: () => mover, enter: (_machine, work) => work() }
      : {
          node: (machine) => nodes.get(machine) ?? null,
          enter: (machine, work) => world.machine(machine).enter(work),
        },
  );
}

async function runAndLook(
  { plan, kernel, world, nodes }: Simulation,
  stopsUs: Iterable<number>,
): Promise<QuietPhases> {
  for (const atUs of stopsUs) await kernel.run(atUs);
  // What waits for long was there at an earlier look.
  await lookAt(plan.phases.healMs, new LeakSamples());
  // Reads may repair what they find. So what background work has done is seen before the last ones begin.
  const { settleMs } = plan.phases;
  const samples = new LeakSamples();
  for (const beforeMs of LEAK_SAMPLES_MS) if (beforeMs > 0) await lookAt(settleMs - beforeMs, samples);
  // The first of them begins at `settleMs`, and may write at once.
  await kernel.run(Math.max(kernel.nowUs, Math.round(settleMs * 1000) - 1));
  const replicas = kernel.inspect(() =>
    plan.cluster.machines.map((machine) => nodes.get(machine)?.replicas()),
  );
  await lookAt(settleMs, samples);
  const settled = kernel.inspect(() =>
    plan.cluster.machines.map((machine, index) => ({
      machine,
      replicas: replicas[index] ?? null,
      leftovers: samples.of(machine),
    })),
  );
  const sentBefore = new Map(world.network.kinds);
  return { settled, sentBefore, leftovers: await lookUntil(plan.phases.endMs) };

  async function lookUntil(endMs: number): Promise<LeakSamples> {
    const quiet = new LeakSamples();
    for (const beforeMs of LEAK_SAMPLES_MS) await lookAt(endMs - beforeMs, quiet);
    return quiet;
  }

  async function lookAt(atMs: number, quiet: LeakSamples): Promise<void> {
    const atUs = Math.round(atMs * 1000);
    if (atUs < kernel.nowUs) return;
    await kernel.run(atUs);
    kernel.inspect(() => {
      for (const machine of plan.cluster.machines) quiet.look(machine, nodes.get(machine));
    });
  }
}
