/**
 * Drives a simulation through the phases of its plan: injecting faults, checking that a quorum of machines
 * makes progress, recovery, and the final reads.
 */
import type { Invariant, MachineEnd } from "../contract/invariant.ts";
import { hasRule, type Plan } from "../contract/plan.ts";
import { sendsOperations, isSequence } from "../world/faults/sequence.ts";
import { collectRecord, type Phases } from "./collect.ts";
import type { RunDriver } from "./driver.ts";
import { finalVerdictTest } from "./final-verdict.ts";
import { runQuorumPhase } from "./quorum-phase.ts";
import { type Leftovers, lookAtMachines, runToRest, runUntilClean } from "./rest.ts";
import { runUntil } from "./run-until.ts";
import { scheduleFaults } from "./schedule-faults.ts";
import type { Simulation } from "./simulation.ts";
import type { RunOptions } from "./run-options.ts";
import type { runSequences } from "./actions/run-sequences.ts";

const NO_LEFTOVERS: Leftovers = new Map();
const micros = (ms: number): number => Math.round(ms * 1000);

let startSequences: typeof runSequences | undefined;

/** Loads the code that only some plans need. Call it before the run, which may not read files. */
export async function prepareDriver({ faults }: Plan): Promise<void> {
  if (faults.some(isSequence)) startSequences ??= (await import("./actions/run-sequences.ts")).runSequences;
}

export const planDriver: RunDriver = async (simulation, options) => {
  const { stopsUs = [], endsEarly, invariants } = options;
  const { plan, host, kernel } = simulation;
  if (plan.trials !== undefined)
    throw new RangeError(`${plan.system}: only simulated Node.js services have trials`);
  schedulePlan(simulation);
  const haveSequencesEnded = plan.faults.some(isSequence)
    ? (startSequences as typeof runSequences)(simulation)
    : null;
  if (host === undefined) {
    for (const atUs of stopsUs) await kernel.run(atUs);
  }
  const isFinal = endsEarly === true ? finalVerdictTest(simulation, invariants, haveSequencesEnded) : null;
  if (plan.progress !== undefined) {
    const tests = [isFinal, haveSequencesEnded && endOfSequencesTest(simulation, haveSequencesEnded)].filter(
      (test) => test !== null,
    );
    if (tests.length > 0)
      await runInSlices(simulation, plan.phases.healMs, () => tests.some((test) => test()));
    if (isFinal?.() === true) return {};
    if (haveSequencesEnded === null) await kernel.run(micros(plan.phases.healMs));
    return runByProgress(simulation, plan.progress, options);
  }
  if (isFinal !== null) {
    await runInSlices(simulation, plan.phases.endMs, isFinal);
    if (!isFinal()) await kernel.run(micros(plan.phases.endMs));
    return {};
  }
  if (host === undefined) return runByTimes(simulation);
  await runToEnd(simulation, 0);
  return {};
};

/**
 * How often to check whether the run can end early. `last` applies while waiting for a workload's last
 * operation, and `audit` while waiting for the final reads.
 */
const POLL_MS = { last: 2000, audit: 50 };

/** @param shiftMs how much later than planned the final reads have begun */
async function runToEnd(
  { plan, system, kernel, clients, observed }: Simulation,
  shiftMs: number,
): Promise<void> {
  const { settleMs, endMs } = plan.phases;
  const isEarly = hasRule(plan, "ends-after-audit") || observed.caseQuorum !== undefined;
  const awaited = plan.operations.filter(({ id, atMs }) =>
    isEarly ? atMs >= settleMs : id === system.workload.endsWith,
  );
  const pollMs = isEarly ? POLL_MS.audit : POLL_MS.last;
  for (let ms = settleMs + pollMs; awaited.length > 0 && ms < endMs; ms += pollMs) {
    await kernel.run(micros(ms + shiftMs));
    if (awaited.every(({ id }) => clients.hasEnded(id))) return;
  }
  await kernel.run(micros(endMs + shiftMs));
}

function schedulePlan(simulation: Simulation): void {
  const { plan, gate, clients, operator } = simulation;
  scheduleFaults(simulation, gate);
  clients.start();
  // A sequence begins the changes itself.
  if (!plan.faults.some(sendsOperations)) operator.start();
}

const SLICE_US = 100_000;

/** Runs until `untilMs`, or until `isOver` returns true after a slice. */
async function runInSlices({ kernel }: Simulation, untilMs: number, isOver: () => boolean): Promise<void> {
  while (kernel.nowUs < micros(untilMs) && !isOver())
    await kernel.run(Math.min(micros(untilMs), kernel.nowUs + SLICE_US));
}

/**
 * Returns a test for the end of the fault phase of a plan with sequences.
 * Elections vary in length, so the phase ends when all sequences, faults and operations have ended, or
 * at `healMs` at the latest.
 */
function endOfSequencesTest(
  { plan, kernel, clients, system }: Simulation,
  haveEnded: () => boolean,
): () => boolean {
  const {
    faults,
    changes = [],
    detours = {},
    phases: { healMs },
  } = plan;
  const lastMs = [
    ...faults.map(({ kind, endMs }) => (kind === "sequence" ? 0 : endMs)),
    ...changes.map(({ atMs }) => atMs),
    // A policy's own detours end with the terms.
    Object.keys(detours).some((name) => Object.hasOwn(system.hooks?.detours ?? {}, name)) ? healMs : 0,
  ].reduce((a, b) => Math.max(a, b));
  return () => haveEnded() && clients.areIdle() && kernel.nowUs >= micros(lastMs);
}

/**
 * Each phase after the faults lasts at least as long as the plan says, and then until its goal is met or
 * `limitMs` has passed.
 */
async function runByProgress(
  simulation: Simulation,
  { keepMs, limitMs }: NonNullable<Plan["progress"]>,
  { invariants }: RunOptions,
): Promise<Phases> {
  const { plan, system, host, kernel, world, clients } = simulation;
  const { healMs, settleMs, endMs } = plan.phases;
  const nowMs = (): number => kernel.nowUs / 1000;
  const runUntilIdle = () => runUntil(kernel, clients.areIdle, Infinity);

  world.hooks.endDetours();
  const hasQuorumPhase = keepMs !== undefined && system.workload.progress !== undefined;
  const quorum =
    simulation.observed.caseQuorum ??
    (hasQuorumPhase ? await runQuorumPhase(simulation, { keepMs, limitMs }) : undefined);
  const healedMs = nowMs();
  clients.release(settleMs, healedMs - healMs, micros(healedMs + endMs - healMs));
  await kernel.run(micros(healedMs + settleMs - healMs));
  await runUntilIdle();

  // Read repair could hide broken background repair, so inspect the machines before the final reads.
  const phasesSoFar = (machines: readonly MachineEnd[], settledMs = nowMs()): Phases => ({
    machines,
    quorum,
    times: { healMs: healedMs, settleMs: settledMs, endMs: nowMs() },
  });
  const runUntilMet = (awaited: readonly Invariant[], settledMs?: number) =>
    runToRest(simulation, awaited, micros(limitMs), (machines) =>
      collectRecord(simulation, phasesSoFar(machines, settledMs)),
    );
  const beforeReads = await runUntilMet(invariants);
  const settledMs = nowMs();
  const newMessages = world.network.countNewMessages();

  clients.release(Infinity, settledMs - settleMs, micros(settledMs + endMs - settleMs + limitMs));
  await runToEnd(simulation, settledMs - settleMs);
  await runUntilIdle();
  // After the final reads, wait only for the invariants that held before those reads. An invariant that did
  // not hold then has already been waited for until its time limit.
  const afterReads = await runUntilMet(
    invariants.filter((each) => !beforeReads.unmet.includes(each)),
    settledMs,
  );
  return {
    ...phasesSoFar(afterReads.machines, settledMs),
    ...(host === undefined && { settled: beforeReads.machines, newMessages }),
  };
}

/**
 * Runs a plan that has no `progress` field, so that its phases end at fixed times. Resource leaks are checked
 * only if all clients are idle at least `deadlineMs` before the end.
 */
async function runByTimes(simulation: Simulation): Promise<Phases> {
  const { plan, kernel, world, clients } = simulation;
  const [settleUs, endUs] = [micros(plan.phases.settleMs), micros(plan.phases.endMs)];
  // Inspect the machines just before `settleMs`, because the first final read begins then and may trigger a
  // repair at once.
  await kernel.run(Math.max(kernel.nowUs, settleUs - 1));
  const settled = lookAtMachines(simulation, NO_LEFTOVERS);
  await kernel.run(Math.max(kernel.nowUs, settleUs));
  const newMessages = world.network.countNewMessages();
  const isQuiet = await runUntil(kernel, clients.areIdle, endUs - micros(plan.deadlineMs));
  const leftovers = isQuiet && endUs > settleUs ? await runUntilClean(simulation, endUs) : NO_LEFTOVERS;
  await kernel.run(Math.max(kernel.nowUs, endUs));
  return { settled, newMessages, machines: lookAtMachines(simulation, leftovers) };
}
