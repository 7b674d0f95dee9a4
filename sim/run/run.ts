import {
  type Chooser,
  createOverridingChooser,
  createSeededChooser,
  mildestChooser,
} from "../kernel/choices.ts";
import { holdGuards, suspendGuards } from "../kernel/guards.ts";
import { createKernel, type Kernel, type KernelOptions } from "../kernel/kernel.ts";
import type { TraceSink } from "../kernel/trace-sink.ts";
import { createTripwire, NondeterminismError } from "../kernel/tripwire.ts";
import { MachineStopped } from "../world/machines/hooks.ts";
import { machinesByLane } from "../world/machines/lanes.ts";
import type { Machine } from "../world/machines/machine.ts";
import type { MachineEnv } from "../world/machines/machine-env.ts";
import { createWorld } from "../world/world.ts";
import { createAccounts } from "../contract/accounts.ts";
import { createAuditLedger } from "../contract/audit-ledger.ts";
import { createBehaviour } from "./behaviour/behaviour.ts";
import { changedEnv } from "./changed-env.ts";
import { createClients } from "./clients.ts";
import { excusesOf } from "../contract/conditional-promises.ts";
import { judge } from "./judge.ts";
import { createOccasions } from "./occasions.ts";
import { createHealthLedger } from "../contract/health-ledger.ts";
import { createExpiryMeter } from "./expiry-meter.ts";
import type { Invariant, Rejection, RunRecord, SettledMachine } from "../contract/invariant.ts";
import { startOperator } from "./operator.ts";
import { latestMembers, movesMachines, withMembers } from "../contract/members.ts";
import type { Outcome, RunStatistics } from "./outcome.ts";
import type { Plan } from "../contract/plan.ts";
import { parsePolicy, policyName } from "../contract/policy-text.ts";
import { createMover, unusedAtFirst } from "./moves.ts";
import { LOOKS_MS, QuietLooks } from "./quiet-looks.ts";
import { recoveryUs } from "./recovery.ts";
import { watchRejections } from "./rejections.ts";
import { stateName, type SystemNote } from "../contract/system-note.ts";
import { strategicChooser } from "../plan/strategy.ts";
import type { Snapshot, System, SystemNode } from "../contract/system.ts";
import { scheduleFaults } from "./schedule-faults.ts";
import { takeTurn } from "./turn.ts";
import type { Fingerprinter } from "./run-fingerprint.ts";

export interface RunOptions {
  readonly system: System;
  /** The invariants to check, usually those that the plan names. */
  readonly invariants: readonly Invariant[];
  /** Receives every event. Without it the run is faster and has the same outcome. */
  readonly trace?: TraceSink | undefined;
  /**
   * Called before the run with a function that returns the state of any machine. See
   * `sim/trace/state-recording.ts`.
   */
  readonly states?: ((look: StateOf) => void) | undefined;
  /**
   * Replaces or wraps the plan's own chooser, to record choices or to search among them. `nowUs` returns the
   * present virtual time.
   */
  readonly chooser?: ((usual: Chooser, nowUs: () => number) => Chooser) | undefined;
  /**
   * Times before the faults end. The run asks for the next one when everything up to the last one has happened, so a generator can
   * look at the machines in between. Not for systems with a host.
   */
  readonly stopsUs?: Iterable<number> | undefined;
  /** Computes a fingerprint of what machines send and write. The digest of the run does not cover that. */
  readonly fingerprinter?: Fingerprinter | undefined;
  /** The run ends with an error after this many events. */
  readonly eventsMax?: number | undefined;
  /**
   * Called from time to time with the present virtual time. If it returns true, the run rejects with an
   * AbortedError.
   */
  readonly isAborted?: ((nowUs: number) => boolean) | undefined;
}

/** Returns the present state of a machine, or null if it is down or reports none. */
export type StateOf = (machine: string) => Snapshot | null;

const EVENTS_MAX = 50_000_000;

/**
 * Runs a plan. The outcome is a pure function of the plan and of the system's code. Only one run at a time is
 * active in a thread.
 *
 * @throws NondeterminismError if the system used real time, randomness, input or output
 * @throws RunawayError if the system schedules work without end
 */
export function run(plan: Plan, options: RunOptions): Promise<Outcome> {
  return takeTurn(async () => {
    const letGo = options.system.host === undefined ? holdGuards() : suspendGuards();
    try {
      return await runAlone(plan, options);
    } finally {
      letGo();
    }
  });
}

async function runAlone(plan: Plan, options: RunOptions): Promise<Outcome> {
  const { system } = options;
  const host = system.host?.(plan);
  const machineAt = machinesByLane(plan.cluster.machines);
  const tripwire = host?.tripwire ?? createTripwire(() => machineAt(kernel.lane));
  const others =
    plan.otherChoices === "mildest"
      ? mildestChooser
      : strategicChooser(plan, createSeededChooser(plan.seed), () => kernel.nowUs);
  const usual = createOverridingChooser(others, plan.choices ?? {});
  const kernelOf = (settings: KernelOptions): Kernel =>
    host?.createKernel?.(settings) ?? createKernel(settings);
  const kernel = kernelOf({
    chooser: options.chooser?.(usual, () => kernel.nowUs) ?? usual,
    trace: options.trace,
    tripwire,
    quiescence: host?.quiescence,
    eventsMax: options.eventsMax ?? EVENTS_MAX,
    isAborted: options.isAborted,
  });

  const nodes = new Map<string, SystemNode>();
  const audit = createAuditLedger();
  const health = createHealthLedger();
  const accounts = createAccounts();
  const crashedAtUs = new Map<string, number>();
  const rejections: Rejection[] = [];
  const contradictions: string[] = [];
  const behaviour = createBehaviour();

  const card = system.policies.find(({ name }) => name === policyName(plan.policy));
  const isRelative = plan.cluster.ttlMode === "relative" && card?.ttlModes?.includes("relative") === true;
  const meter = isRelative ? createExpiryMeter(kernel, plan) : null;
  const world = createWorld(
    kernel,
    plan.cluster.machines,
    { ...plan.network, zones: plan.cluster.zones },
    {
      boot(env) {
        behaviour.booted(env.id, env.incarnation);
        const linked = plan.cluster.transport === "connections" ? connected(env) : env;
        const seen = options.fingerprinter?.watch(linked) ?? linked;
        nodes.set(env.id, host?.boot(seen) ?? system.boot(meter?.watch(seen) ?? seen, plan));
      },
      crashed(machine, incarnation) {
        const node = nodes.get(machine);
        if (node !== undefined) accounts.close(machine, incarnation, node, kernel.nowUs);
        node?.cutOff?.();
        nodes.delete(machine);
        behaviour.crashed(machine);
        crashedAtUs.set(`${machine}@${incarnation}`, kernel.nowUs);
        if (host === undefined) clients.machineCrashed(machine);
        else host.crashed(machine);
      },
      terminate: (machine) => host?.terminate(machine) ?? mover.terminate(machine),
      processes: (machine) => nodes.get(machine)?.processes?.() ?? [],
      allProcesses: system.processes ?? [],
      kill: (machine, process) => nodes.get(machine)?.kill?.(process),
      journal(machine, incarnation, note: SystemNote) {
        const { type, operation, edge, data } = note;
        accounts.note(machine, incarnation, note);
        behaviour.noted(machine, note);
        if (note.contradiction !== undefined) contradictions.push(note.contradiction);
        if (note.survived !== undefined) rejections.push({ machine, message: note.survived });
        if (note.checked !== undefined) health.note(machine, incarnation, kernel.nowUs, note.checked);
        if (operation !== null && edge !== null) {
          audit.note({ atUs: kernel.nowUs, machine, incarnation, type, operation, edge });
        }
        const node = edge === "end" ? nodes.get(machine) : undefined;
        if (node !== undefined) accounts.look(machine, incarnation, node, kernel.nowUs);
        if (kernel.isTracing) kernel.trace("journal", machine, { type, operation, ...toObject(data) });
        if (note.becomes !== undefined) world.moments.note(machine, "reaches", stateName(note.becomes));
      },
      error(machine, error) {
        rejections.push({ machine, message: `uncaught: ${describeError(error)}` });
      },
    },
    describeOnce((frame) => system.describeFrame(frame)),
    {
      longJourneyMs: plan.deadlineMs / 2,
      hooks: { detours: plan.detours ?? {}, untilUs: Math.round(plan.phases.healMs * 1000) },
      kindOf: (frame) => system.kindOf?.(frame) ?? null,
      syncLatency: plan.disk?.sync,
      uptimesMs: plan.cluster.uptimesMs,
      clocksStopMs: plan.cluster.clocksStopMs,
      release: plan.cluster.release,
      unused: unusedAtFirst(plan),
      createProcessor: host?.createProcessor,
      createDisk: host?.createDisk,
    },
  );
  const mover = createMover(world, (machine) => nodes.get(machine));
  options.states?.((machine) => nodes.get(machine)?.snapshot?.() ?? null);
  const clients = createClients(kernel, plan, system.workload, {
    node: (machine) => (host === undefined ? (nodes.get(machine) ?? null) : host.through(machine)),
    areOutside: host?.clientMachine === null,
    enter(machine, work) {
      const clientMachine = host === undefined ? machine : host.clientMachine;
      if (clientMachine === null) work();
      else world.machine(clientMachine).enter(work);
    },
    failed(machine, error) {
      if (error instanceof MachineStopped) return;
      rejections.push({ machine, message: `an operation threw ${describeError(error)}` });
    },
  });

  const stopWatching = watchRejections((reason) => {
    // This error only ends the code of a machine that has just crashed. It may surface in any of its
    // promises.
    if (reason instanceof MachineStopped) return;
    rejections.push({ machine: null, message: `unhandled rejection: ${describeError(reason)}` });
  });
  let settled: readonly SettledMachine[] = [];
  let leftovers = new QuietLooks();
  let sentBefore: ReadonlyMap<string | null, number> | null = null;
  try {
    const beginning = host?.begin(kernel, world);
    if (beginning !== undefined) await beginning;
    world.start();
    if (host?.ready !== undefined) await host.ready();
    const nowMs = (): number => kernel.nowUs / 1000;
    const occasions = createOccasions(plan, world, (machine) => nodes.get(machine), nowMs);
    scheduleFaults(plan, kernel, world, behaviour, occasions);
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
    if (host === undefined) {
      for (const atUs of options.stopsUs ?? []) await kernel.run(atUs);
      // What waits for long was there at an earlier look.
      await lookAt(plan.phases.healMs, new QuietLooks());
      // Reads may repair what they find. So what background work has done is seen before the last ones begin.
      const looks = await lookUntil(plan.phases.settleMs);
      settled = kernel.inspect(() =>
        plan.cluster.machines.map((machine) => ({
          machine,
          replicas: nodes.get(machine)?.replicas() ?? null,
          leftovers: looks.of(machine),
        })),
      );
      sentBefore = new Map(world.network.kinds);
      leftovers = await lookUntil(plan.phases.endMs);
    } else await kernel.run(Math.round(plan.phases.endMs * 1000));
  } finally {
    await host?.end();
    await stopWatching();
    for (const node of nodes.values()) node.cutOff?.();
  }
  if (tripwire.leaks.length > 0) throw new NondeterminismError(tripwire.leaks);

  const machines = kernel.inspect(() => plan.cluster.machines.map((id) => endOf(world.machine(id))));
  const made = withMembers(plan, latestMembers(machines));
  const history = clients.history();
  const record: RunRecord = {
    plan,
    history,
    isKeyed: system.workload.isKeyed,
    ...(meter !== null && { expiryAllowanceUs: meter.allowanceUs(history, crashedAtUs.size) }),
    loads: clients.loads(),
    audit: audit.lives(),
    health: health.lives(),
    accounts: accounts.lives(),
    crashedAtUs,
    machines,
    settled,
    owners: (key) => system.owners(key, made),
    ownersLost: card?.faultBudget?.ownersLost?.(
      plan.cluster.replication,
      system.parametersOf?.(plan) ?? parsePolicy(plan.policy)?.parameters,
    ),
    roundTrips: card?.roundTrips,
    rejections,
    contradictions,
    ...(host?.endings !== undefined && { endings: host.endings() }),
    ownTimeUs: (machine, fromUs, untilUs) => world.machine(machine).ownTimeUs(fromUs, untilUs),
    clockTimeUs(machine, fromUs, untilUs) {
      const { hardware } = world.machine(machine);
      return hardware.monoUsAt(untilUs) - hardware.monoUsAt(fromUs);
    },
    longJourneys: world.network.longJourneys,
    ...(sentBefore !== null && { sentWhenSettled: increase(sentBefore, world.network.kinds) }),
    excuses: excusesOf(card, world.hooks.reached),
    endUs: kernel.nowUs,
  };
  for (const [probe, count] of world.hooks.hits) behaviour.counted(`probe/${probe}`, count);
  for (const detour of world.hooks.taken) behaviour.happened(`detour/${detour}`);
  for (const point of world.hooks.sprung) behaviour.happened(`crash point/${point}`);
  for (const [kind, count] of world.network.kinds) {
    if (kind !== null) behaviour.counted(`message/${kind}`, count);
  }
  return {
    plan,
    record,
    violations: judge(record, options.invariants, card),
    statistics: {
      eventCount: kernel.eventCount,
      virtualMs: kernel.nowUs / 1000,
      operations: countResults(record),
      network: { ...world.network.statistics },
      arrivals: world.network.arrivals(),
      recoveryUs: recoveryUs(record.history, plan),
      probes: [...world.hooks.reached.keys()].sort(),
      disk: { ...world.diskStatistics },
      crashCount: crashedAtUs.size,
      ghostCount: world.machines.reduce((sum, id) => sum + world.machine(id).ghostCount, 0),
    },
    behaviour: behaviour.result(),
    choices: usual.handSet(),
    digest: kernel.digest(),
  };

  function connected(env: MachineEnv): MachineEnv {
    const port = system.connect?.(env, plan);
    if (port === undefined) return env;
    return changedEnv(env, { network: world.network.watchConnected(world.machine(env.id), port) });
  }

  async function lookUntil(endMs: number): Promise<QuietLooks> {
    const looks = new QuietLooks();
    for (const beforeMs of LOOKS_MS) await lookAt(endMs - beforeMs, looks);
    return looks;
  }

  async function lookAt(atMs: number, looks: QuietLooks): Promise<void> {
    const atUs = Math.round(atMs * 1000);
    if (atUs < kernel.nowUs) return;
    await kernel.run(atUs);
    kernel.inspect(() => {
      for (const machine of plan.cluster.machines) looks.look(machine, nodes.get(machine));
    });
  }

  function endOf(machine: Machine) {
    const node = nodes.get(machine.id);
    if (node !== undefined) accounts.close(machine.id, machine.incarnation, node, kernel.nowUs);
    return {
      machine: machine.id,
      incarnation: machine.incarnation,
      isUp: node !== undefined,
      bootedAtUs: machine.bootedAtUs,
      replicas: node?.replicas() ?? [],
      leftovers: leftovers.of(machine.id),
      members: node?.members?.() ?? undefined,
    };
  }
}

/**
 * Describes each frame once. The same frame is described when it is sent and when it arrives, and often goes
 * to several peers.
 */
function describeOnce(describe: (frame: Uint8Array) => unknown): (frame: Uint8Array) => unknown {
  const described = new WeakMap<Uint8Array, unknown>();
  return (frame) => {
    const known = described.get(frame);
    if (known !== undefined) return known;
    const description = describe(frame);
    described.set(frame, description);
    return description;
  };
}

/** By how much each count has grown. */
function increase<Kind>(
  before: ReadonlyMap<Kind, number>,
  now: ReadonlyMap<Kind, number>,
): ReadonlyMap<Kind, number> {
  return new Map([...now].map(([kind, count]) => [kind, count - (before.get(kind) ?? 0)]));
}

function countResults({ history, plan }: RunRecord): RunStatistics["operations"] {
  const counts = { total: history.length, ok: 0, fail: 0, indeterminate: 0 };
  for (const { result } of history) counts[result]++;
  const unasked = plan.operations.length - history.length;
  return { ...counts, ...(unasked > 0 && { unasked }) };
}

function describeError(error: unknown): string {
  return error instanceof Error ? `${error.name}: ${error.message}` : String(error);
}

function toObject(data: unknown): object {
  return typeof data === "object" && data !== null ? data : { data };
}
