import { withChoices } from "../../engine/shrink/milder-choices.ts";
import type { KnownNames } from "../../engine/plan/load/load-names.ts";
import { checkPlan } from "../../engine/plan/load/load-plan-check.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { wholeMicros } from "../../engine/world/quantities/quantity-text.ts";
import { planText } from "../../engine/plan/plan-text.ts";
import { cut as cutTime, momentsOf, withTimes } from "../../engine/shrink/earlier-times.ts";
import { isFair } from "../../engine/shrink/fair.ts";
import { withChanges, withFaults } from "../../engine/shrink/remove-faults.ts";
import { withoutMachine, faultWithout } from "../../engine/shrink/remove-machines.ts";
import { withOperations } from "../../engine/shrink/remove-operations.ts";
import { plainerWorlds, SETTINGS, withSettings } from "../../engine/shrink/simplify-world.ts";
import { rounderNumbers } from "../../engine/shrink/round-numbers.ts";
import { type AnyFaultKind, type Fault, faultKind } from "../../engine/world/faults/index.ts";
import { type Cut, cuts, without } from "./cuts.ts";

/** The shrinking reduction that produced a plan. If that plan still fails, the search resumes from here. */
export interface SearchPlace {
  readonly reduction: number;
  readonly cut: Cut | null;
  readonly edit: number;
}

export interface SmallerPlan {
  readonly plan: Plan;
  readonly place: SearchPlace;
}

/** A shrinking reduction either removes slices of a list, or tries a sequence of edits. */
type Reduction =
  | { readonly count: (plan: Plan) => number; readonly leaveOut: (plan: Plan, cut: Cut) => Plan }
  | { readonly edits: (plan: Plan) => Iterable<Plan> };

/**
 * Generates slightly simpler versions of a plan for fast-check to try, largest changes first. Each one is
 * valid, and demands no more of the system than the original (`isFair`).
 *
 * When fast-check accepts one, the search resumes at the reduction that produced it, and wraps around to the
 * earlier reductions. So the final plan cannot be reduced by any single reduction, and the reductions are
 * tried about twice in total. The search terminates, because every reduction removes something, or makes a
 * number rounder or closer to zero.
 */
export function* smallerPlans(
  plan: Plan,
  known: KnownNames,
  from: SearchPlace | null,
): Iterable<SmallerPlan> {
  const text = planText(plan);
  for (const candidate of candidates(plan, from)) {
    if (planText(candidate.plan) === text) continue;
    if (checkPlan(candidate.plan, known).length > 0 || !isFair(plan, candidate.plan)) continue;
    yield candidate;
  }
}

function* candidates(plan: Plan, from: SearchPlace | null): Iterable<SmallerPlan> {
  const first = from?.reduction ?? 0;
  for (let turn = 0; turn <= reductions.length; turn++) {
    const number = (first + turn) % reductions.length;
    const reduction = reductions[number] as Reduction;
    const start = turn === 0 ? from : null;
    if ("count" in reduction) {
      for (const cut of cuts(reduction.count(plan), start?.cut ?? null)) {
        yield { plan: reduction.leaveOut(plan, cut), place: { reduction: number, cut, edit: 0 } };
      }
      continue;
    }
    let edit = 0;
    for (const edited of reduction.edits(plan)) {
      if (edit >= (start?.edit ?? 0)) yield { plan: edited, place: { reduction: number, cut: null, edit } };
      edit++;
    }
  }
}

const reductions: readonly Reduction[] = [
  { edits: (plan) => withoutEach(plan, "client") },
  { edits: (plan) => withoutEach(plan, "key") },
  {
    count: ({ operations }) => operations.length,
    leaveOut: (plan, cut) => withOperations(plan, without(plan.operations, cut)),
  },
  {
    count: ({ faults }) => faults.length,
    leaveOut: (plan, cut) => withFaults(plan, without(plan.faults, cut)),
  },
  {
    count: ({ changes = [] }) => changes.length,
    leaveOut: (plan, cut) => withChanges(plan, without(plan.changes ?? [], cut)),
  },
  {
    count: ({ detours = {} }) => Object.keys(detours).length,
    leaveOut: (plan, cut) => withSettings(plan, "detours", without(Object.entries(plan.detours ?? {}), cut)),
  },
  { edits: withFewerMachines },
  { edits: (plan) => [allPlain(plan), ...plainerWorlds.map((edit) => edit(plan))] },
  ...SETTINGS.map((group): Reduction => ({
    count: (plan) => Object.keys(plan[group] ?? {}).length,
    leaveOut: (plan, cut) => withSettings(plan, group, without(Object.entries(plan[group] ?? {}), cut)),
  })),
  { edits: withMildChoices },
  { edits: weakerFaults },
  { edits: withLessIdleTime },
  { edits: withRoundTimes },
];

/** Generates plans without the operations of one client, or of one key. */
function* withoutEach(plan: Plan, field: "client" | "key"): Iterable<Plan> {
  for (const value of new Set(plan.operations.map((operation) => operation[field]))) {
    const others = plan.operations.filter((operation) => operation[field] !== value);
    yield withOperations(plan, others);
  }
}

function* withFewerMachines(plan: Plan): Iterable<Plan> {
  const acting = new Set(plan.operations.map(({ client }) => client));
  yield { ...plan, clients: plan.clients.filter(({ id }) => acting.has(id)) };
  for (const machine of plan.cluster.machines.toReversed()) {
    const smaller = withoutMachine(plan, machine);
    if (smaller !== null) yield smaller;
  }
  const { cluster, progress } = plan;
  // Try dropping the phase that requires progress with only a quorum of replicas, because that phase prevents
  // removing replicas.
  if (progress?.keepMs !== undefined) yield { ...plan, progress: { limitMs: progress.limitMs } };
  if (cluster.replication > 1) {
    yield { ...plan, cluster: { ...cluster, replication: cluster.replication - 1 } };
  }
}

function allPlain(plan: Plan): Plan {
  return plainerWorlds.reduce((changed, edit) => edit(changed), plan);
}

function* withMildChoices(plan: Plan): Iterable<Plan> {
  yield withChoices(plan, []);
}

/** Generates plans in which one idle period is removed or halved. */
function* withLessIdleTime(plan: Plan): Iterable<Plan> {
  const moments = momentsOf(plan);
  for (const [index, toMs] of moments.entries()) {
    const idleMs = toMs - (moments[index - 1] ?? 0);
    for (const share of [1, 1 / 2]) {
      const lengthMs = wholeMicros(idleMs * share);
      if (lengthMs >= 1) yield cutTime(plan, toMs, lengthMs);
    }
  }
}

function* withRoundTimes(plan: Plan): Iterable<Plan> {
  for (const unitMs of [100, 10, 1]) yield withTimes(plan, (ms) => Math.floor(ms / unitMs) * unitMs);
}

/** Generates plans in which one fault is shorter or weaker, or affects fewer machines. */
function* weakerFaults(plan: Plan): Iterable<Plan> {
  for (const [index, fault] of plan.faults.entries()) {
    for (const weaker of weakerOnes(fault)) {
      yield { ...plan, faults: plan.faults.with(index, weaker) };
    }
  }
}

function* weakerOnes(fault: Fault): Iterable<Fault> {
  const kind = faultKind(fault.kind) as AnyFaultKind;
  for (const machine of kind.machines(fault)) {
    const smaller = faultWithout(fault, machine);
    if (smaller !== null) yield smaller;
  }
  for (const [field, value] of Object.entries(fault)) {
    if (typeof value !== "number" || field === "startMs" || field === "endMs") continue;
    for (const number of rounderNumbers(value)) yield* changed(kind, fault, { [field]: number });
  }
  const { when, ...timed } = fault;
  if (when !== undefined) yield timed;
  const { startMs, endMs } = fault;
  const middleMs = Math.round((startMs + endMs) / 2);
  if (middleMs < endMs) yield* changed(kind, fault, { endMs: middleMs });
  if (middleMs > startMs && middleMs < endMs) yield* changed(kind, fault, { startMs: middleMs });
}

function* changed(kind: AnyFaultKind, fault: Fault, fields: object): Iterable<Fault> {
  const parsed = kind.faultSchema.safeParse({ ...fault, ...fields });
  if (parsed.success) yield parsed.data as unknown as Fault;
}
