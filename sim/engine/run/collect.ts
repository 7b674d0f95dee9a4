import { sendFeature } from "../contract/program-steps.ts";
import { claimsUntil } from "../world/machines/claims.ts";
import { excusesOf, owesOnlyRecovery } from "../contract/conditional-promises.ts";
import type { ClockBounds, MachineEnd, RunRecord } from "../contract/invariant.ts";
import { latestMembers, withMembers } from "../contract/members.ts";
import { parseSubject } from "../contract/subject-text.ts";
import { memoized, sumOf } from "../kernel/collections.ts";
import { type History, NOT_SUPPORTED_ERROR } from "../contract/history.ts";
import type { Plan } from "../contract/plan.ts";
import { withoutOutvoted } from "../plan/clock-band.ts";
import { wholeMicros } from "../world/quantities/quantity-text.ts";
import type { Behaviour } from "./behaviour/behaviour.ts";
import type { RunStatistics } from "./outcome.ts";
import type { QuorumPhase } from "./quorum-phase.ts";
import { lookAtMachines } from "./rest.ts";
import { missedFaultsOf } from "./missed-faults.ts";
import type { Simulation } from "./simulation.ts";

/** The observations that a driver returns after running the phases of a plan. */
export interface Phases {
  /** The state of the machines at the end. Default: their current state, without leftover resources. */
  readonly machines?: readonly MachineEnd[];
  readonly settled?: readonly MachineEnd[];
  /** Counts the messages of each kind since the final reads began. */
  readonly newMessages?: () => ReadonlyMap<string | null, number>;
  /**
   * When the phases really ended. Set only if the plan has `progress`, which lets a phase last longer than
   * planned.
   */
  readonly times?: Plan["phases"];
  readonly quorum?: QuorumPhase | undefined;
  readonly pairs?: NonNullable<RunRecord["pairs"]>;
  /**
   * Set by a driver that makes its own calls and faults: the plan with those added, and the history of the
   * calls.
   */
  readonly performed?: Pick<RunRecord, "plan" | "history">;
}

/** Takes the final resource accounting of each machine that is up. */
export function closeAccounts({ plan, kernel, world, nodes, observed }: Simulation): void {
  kernel.inspect(() => {
    for (const machine of plan.cluster.machines) {
      const node = nodes.get(machine);
      if (node !== undefined)
        observed.accounts.close(machine, world.machine(machine).incarnation, node, kernel.nowUs);
    }
  });
}

/**
 * Returns the plan as it really ran: with the actual phase times, the operations added during the run, and
 * the fault that stayed active while quorum progress was checked.
 */
function extendedPlan({ plan, clients }: Simulation, { times, quorum }: Phases): Plan {
  if (times === undefined) return plan;
  const added = clients.added();
  const machineOf = new Map(added.map(({ operation, machine }) => [operation.client, machine]));
  for (const { id } of plan.clients) machineOf.delete(id);
  const { healMs, settleMs } = plan.phases;
  const shiftOf = (atMs: number): number =>
    atMs >= settleMs ? times.settleMs - settleMs : atMs >= healMs ? times.healMs - healMs : 0;
  return {
    ...plan,
    clients: [...plan.clients, ...[...machineOf].map(([id, machine]) => ({ id, machine }))],
    operations: [
      ...plan.operations
        .filter(({ during }) => during === undefined)
        .map((each) =>
          each.atMs < healMs ? each : { ...each, atMs: wholeMicros(each.atMs + shiftOf(each.atMs)) },
        ),
      ...added.map(({ operation }) => operation),
    ],
    faults: quorum?.kept ? [...plan.faults, quorum.kept] : plan.faults,
    phases: times,
  };
}

function withLeadersNamed(plan: Plan, { observed: { atLeader } }: Simulation): Plan {
  return atLeader.size === 0
    ? plan
    : { ...plan, faults: plan.faults.map((fault) => atLeader.get(fault) ?? fault) };
}

/**
 * Computes how early values may expire, where TTL jitter, a stale period or relative TTLs allow more than the
 * clock skew does.
 */
function earlyExpiryOf(
  { nodeOptions, application, clockSkewMs = 0 }: Plan,
  history: RunRecord["history"],
  measuredUs: number | undefined,
): Pick<RunRecord, "expiryAllowanceUs"> {
  // Allow for `staleMs`, the period in which an expired value may still be served. The history counts it as
  // part of the TTL, but a plain get misses during it.
  const { staleMs = 0 } = application ?? {};
  if (nodeOptions?.ttlJitter === undefined && staleMs === 0)
    return measuredUs === undefined ? {} : { expiryAllowanceUs: measuredUs };
  const longestMs = history.reduce((ms, { ttlMs }) => Math.max(ms, ttlMs ?? 0), 0);
  return {
    expiryAllowanceUs: Math.ceil(
      (measuredUs ?? 2000 * clockSkewMs) + 1000 * (nodeOptions?.ttlJitter ?? 0) * longestMs + 1000 * staleMs,
    ),
  };
}

/**
 * Builds the record of the run so far. If no operation is in progress, this has no side effects and the run
 * can continue.
 */
export function collectRecord(simulation: Simulation, phases: Phases): RunRecord {
  const { plan, system, host, guarantees, kernel, world, clients, meter } = simulation;
  const { audit, health, accounts, crashedAtUs, rejections, contradictions, keptNotes } = simulation.observed;
  const {
    machines = lookAtMachines(simulation, new Map()),
    settled = [],
    newMessages,
    quorum,
    pairs,
  } = phases;
  const unmadeChange = simulation.operator.unmade();
  const members = latestMembers(machines);
  const made = withMembers(plan, members, unmadeChange);
  const ownersByKey = new Map<string, ReturnType<RunRecord["owners"]>>();
  const history = phases.performed?.history ?? clients.history();
  const { hits, steps, leadership } = simulation.observed;
  const missedFaults = missedFaultsOf(simulation);
  const { unmetPrecondition } = simulation.observed;
  const parameters =
    system.parametersOf?.(plan) ?? parseSubject(plan.policy, guarantees?.parameters)?.parameters;
  return {
    plan: simulation.budget.settled(
      withLeadersNamed(phases.performed?.plan ?? extendedPlan(simulation, phases), simulation),
    ),
    history,
    ...(plan.application !== undefined && { origin: clients.originRecord() }),
    isKeyed: system.workload.isKeyed,
    ...earlyExpiryOf(plan, history, meter?.allowanceUs(history, crashedAtUs.size)),
    loads: clients.loads(),
    keyEvents: [...world.hooks.keyEvents],
    ...(world.hooks.claims.size > 0 && { claims: claimsUntil(world.hooks.claims, Infinity) }),
    audit: audit.incarnations(),
    health: health.all,
    ...(simulation.statuses !== undefined && { statuses: simulation.statuses }),
    disks: world.diskStatistics,
    accounts: accounts.incarnations(),
    crashedAtUs,
    machines,
    settled: settled.map(({ machine, isUp, replicas, leftovers, isFull }) => ({
      machine,
      replicas: isUp ? replicas : null,
      leftovers,
      isFull,
    })),
    ...(phases.times !== undefined && {
      progress: {
        demanded: clients.demanded(),
        ...quorum,
        ...(owesOnlyRecovery(plan, guarantees) && { owesOnlyRecovery: true }),
      },
    }),
    owners: (key) => memoized(ownersByKey, key, () => system.owners(key, made, members?.names)),
    ...clocksOf(plan, system.clockBoundsOf?.(plan)),
    ownersLost: guarantees?.faultBudget?.ownersLost?.(plan.cluster.replication, parameters),
    replicasNeeded: guarantees?.faultBudget?.replicasNeeded?.(plan.cluster.replication, parameters ?? {}),
    recovery: system.recoveryOf?.(plan),
    roundTrips: guarantees?.roundTrips,
    rejections,
    contradictions,
    keptNotes,
    ...(pairs !== undefined && { pairs }),
    ...(host?.calls !== undefined && { calls: host.calls() }),
    ...(hits.length > 0 && { hits }),
    ...(steps.size > 0 && { steps: [...steps.values()] }),
    ...(missedFaults.length > 0 && { missedFaults }),
    ...(unmadeChange && { unmadeChange }),
    ...(unmetPrecondition !== undefined && { unmetPrecondition }),
    ...simulation.observed.reports.result(),
    ...(host?.endings !== undefined && { endings: host.endings() }),
    ...(host?.unreachable !== undefined && { unreachable: host.unreachable() }),
    ...(host?.contents !== undefined && { contents: host.contents() }),
    ownTimeUs: (machine, fromUs, untilUs) => world.machine(machine).ownTimeUs(fromUs, untilUs),
    clockTimeUs(machine, fromUs, untilUs) {
      const { hardware } = world.machine(machine);
      return hardware.monoUsAt(untilUs) - hardware.monoUsAt(fromUs);
    },
    ...(phases.performed === undefined && clients.tieRanks.calls.size > 0 && { tieRanks: clients.tieRanks }),
    ...(leadership !== undefined && { leadership }),
    ...(clients.lateAnswersUs.size > 0 && { lateAnswersUs: clients.lateAnswersUs }),
    longJourneys: world.network.longJourneys,
    ...(newMessages !== undefined && { sentWhenSettled: newMessages() }),
    excuses: excusesOf(guarantees, world.hooks.reached),
    endUs: kernel.nowUs,
  };
}

export function collectStatistics(
  { plan, kernel, world, windowMeter }: Simulation,
  record: RunRecord,
): RunStatistics {
  return {
    eventCount: kernel.eventCount,
    virtualMs: kernel.nowUs / 1000,
    operations: countResults(record),
    network: { ...world.network.statistics },
    arrivals: world.network.arrivals(),
    ...(plan.cpu !== undefined && {
      cpuUs: Object.fromEntries(world.machines.map((id) => [id, world.machine(id).processor.usedUs])),
    }),
    ...(windowMeter !== undefined && { window: windowMeter.work() }),
    recoveryUs: recoveryUs(record.history, record.plan),
    probes: [...world.hooks.reached.keys()].sort(),
    disk: { ...world.diskStatistics },
    crashCount: record.crashedAtUs.size,
    ghostCount: sumOf(world.machines, (id) => world.machine(id).ghostCount),
  };
}

export function collectBehaviour({ system, world, observed: { behaviour } }: Simulation): Behaviour {
  for (const [probe, count] of world.hooks.hits) behaviour.counted(`probe/${probe}`, count);
  for (const detour of world.hooks.taken) behaviour.happened(`detour/${detour}`);
  for (const point of world.hooks.sprung) behaviour.happened(`crash point/${point}`);
  for (const [kind, count] of world.network.kinds) {
    if (kind !== null) behaviour.counted(`message/${kind}`, count);
  }
  for (const [kind, count] of world.network.ownKinds) {
    if (!system.isReserved?.({ kind })) behaviour.happened(sendFeature(kind));
    behaviour.counted(`message/${kind}`, count + (world.network.kinds.get(kind) ?? 0));
  }
  return behaviour.result();
}

function countResults({ history, plan, origin }: RunRecord): RunStatistics["operations"] {
  const counts = { total: history.length, ok: 0, fail: 0, indeterminate: 0 };
  for (const { result } of history) counts[result]++;
  const unasked = origin === undefined ? plan.operations.length - history.length : 0;
  return { ...counts, ...(unasked > 0 && { unasked }) };
}

/**
 * How long clients were still affected after the last fault ended, in microseconds: the time until the last
 * unsuccessful operation returned. Returns 0 if none returned after the fault, and null if no operation
 * succeeded afterwards. It is only as precise as the interval between operations.
 *
 * This is only a measurement; invariants check whether the system recovered in time.
 */
export function recoveryUs(history: History, { faults }: Plan): number | null {
  const healUs = faults.reduce((latest, { endMs }) => Math.max(latest, Math.round(endMs * 1000)), 0);
  let lastBadUs = healUs;
  let lastGoodUs = -1;
  for (const { result, error, callUs, returnUs } of history) {
    // An operation that the policy does not support says nothing about recovery.
    if (error === NOT_SUPPORTED_ERROR) continue;
    if (result === "ok") lastGoodUs = Math.max(lastGoodUs, callUs);
    else lastBadUs = Math.max(lastBadUs, returnUs);
  }
  if (lastBadUs === healUs) return 0;
  return lastGoodUs >= lastBadUs ? lastBadUs - healUs : null;
}

function clocksOf(
  plan: Plan,
  clockBounds: ClockBounds | undefined,
): Pick<RunRecord, "clockBounds" | "clockErrorUs"> {
  const { errorUs } = withoutOutvoted(plan, clockBounds);
  return errorUs === 0 ? { clockBounds } : { clockBounds, clockErrorUs: errorUs };
}
