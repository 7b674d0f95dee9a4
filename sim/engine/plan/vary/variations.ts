/** The ways in which the strategy `guided` varies a plan. */
import { CLIENTS_MAX, type Plan, type PlanOperation } from "../../contract/plan.ts";
import type { Draw } from "../../kernel/draw.ts";

/** Where a variation gets what is new. */
export interface Source {
  readonly draw: Draw;
  /** A plan with the same cluster and clients, and with other operations and faults. */
  readonly other: () => Plan;
  /** The same with more clients. */
  readonly crowded: () => Plan;
}

type Varied = Partial<Pick<Plan, "clients" | "operations" | "faults">>;

/** How many operations move to the key of another one. */
const MOVED = 3;

/** Operations at about the same time work on the same key. */
function sameKey(plan: Plan, { draw }: Source): Varied {
  const acting = beforeAudit(plan);
  if (acting.length === 0) return {};
  const { key, atMs } = draw.pick("operation", acting);
  const others = acting.filter((each) => each.key !== key);
  const moved = new Set(nearestFirst(others, atMs).slice(0, MOVED));
  return { operations: plan.operations.map((each) => (moved.has(each) ? { ...each, key } : each)) };
}

/** A new client works on the key of another one, at about the same time. No other operation has to wait for it. */
function oneMoreOperation(plan: Plan, { draw, crowded }: Source): Varied {
  const { clients, operations } = plan;
  if (clients.length >= CLIENTS_MAX) return {};
  const other = crowded();
  const client = other.clients.find(({ id }) => !clients.some((known) => known.id === id));
  const own = beforeAudit(other).filter((operation) => operation.client === client?.id);
  if (client === undefined || own.length === 0) return {};
  const added = draw.pick("operation", own);
  const { key } = nearestFirst(beforeAudit(plan), added.atMs)[0] ?? added;
  const place = operations.findLastIndex(({ atMs }) => atMs <= added.atMs) + 1;
  return { clients: [...clients, client], operations: operations.toSpliced(place, 0, { ...added, key }) };
}

/** A fault of the other plan happens as well. */
function oneMoreFault({ faults }: Plan, { draw, other }: Source): Varied {
  const others = other().faults;
  return others.length === 0 ? {} : { faults: [...faults, draw.pick("fault", others)] };
}

/** A fault that waits for a step gives way to one of the other plan that may wait then. Without such a pair, one is added. */
function otherFaultAtStep(plan: Plan, source: Source): Varied {
  const others = source.other().faults;
  const pairs = plan.faults.flatMap(({ when: step, startMs }, place) =>
    others.flatMap((fault) => {
      const { when, endMs } = fault;
      if (step === undefined || when === undefined) return [];
      if (startMs < fault.startMs || startMs + when.lastsMs > endMs) return [];
      return [{ place, fault: { ...fault, startMs, when: { ...step, lastsMs: when.lastsMs } } }];
    }),
  );
  if (pairs.length === 0) return oneMoreFault(plan, source);
  const { place, fault } = source.draw.pick("pair", pairs);
  return { faults: plan.faults.with(place, fault) };
}

/** Two plans crossed: the operations of one meet the faults of the other. */
function otherFaults(_plan: Plan, { other }: Source): Varied {
  return { faults: other().faults };
}

function otherOperations(_plan: Plan, { other }: Source): Varied {
  return { operations: other().operations };
}

/** The same happens, and only messages take other times. */
function otherDelays(): Varied {
  return {};
}

function beforeAudit({ operations, phases }: Plan): readonly PlanOperation[] {
  return operations.filter(({ atMs }) => atMs < phases.settleMs);
}

function nearestFirst(operations: readonly PlanOperation[], atMs: number): readonly PlanOperation[] {
  return operations.toSorted((a, b) => Math.abs(a.atMs - atMs) - Math.abs(b.atMs - atMs));
}

export const VARIATIONS = {
  sameKey,
  oneMoreOperation,
  oneMoreFault,
  otherFaultAtStep,
  otherFaults,
  otherOperations,
  otherDelays,
} satisfies Readonly<Record<string, (plan: Plan, source: Source) => Varied>>;
