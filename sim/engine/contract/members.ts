import type { Plan } from "./plan.ts";

/** A change of the cluster's members, as an operator requests it. */
export interface MembersChange {
  /** The machines to add, which are spares that are up. */
  readonly add: readonly string[];
  /** The members that should hand over their data and leave. They are up. */
  readonly drain: readonly string[];
  /** The members to remove without a handover. They are down, or may be treated as down. */
  readonly remove: readonly string[];
  /**
   * How long to wait for the membership change before giving up without a retry. Default: the system's own
   * time limit.
   */
  readonly withinMs?: number | undefined;
}

/** A machine's view of the cluster's membership. */
export interface KnownMembers {
  /** The membership epoch, which rises with each change. */
  readonly epoch: number;
  readonly members: readonly string[];
  /** The members' current names, if any of them has been renamed. */
  readonly names?: readonly string[];
  /** Whether a change has begun, as far as this machine knows, and is not complete. */
  readonly isChanging: boolean;
  /**
   * Former members that were replaced while they were absent. By design, they do not join again until a
   * member is lost.
   */
  readonly standbys?: readonly string[];
  /**
   * Members that this machine has declared dead. One that is running discards its data when it learns of
   * this, so it has not recovered, whatever it reports.
   */
  readonly presumedDead?: readonly string[];
}

/** A planned membership change that has not happened. */
export interface UnmadeChange {
  readonly name: string;
  readonly reason: string;
  /** The system rejects every change, so the run has made none and has not tested them. */
  readonly isUnsupported: boolean;
}

/** A membership change as it is written in a plan or a scenario, without its timing. */
export type Moves = Omit<NonNullable<Plan["changes"]>[number], "atMs" | "meanwhile" | "when">;

interface Members {
  readonly cluster: Pick<Plan["cluster"], "machines" | "spares">;
  readonly changes?: readonly Moves[] | undefined;
}

/** The members of the cluster when it starts, in the order of the plan. */
export function membersAtFirst({ cluster }: Pick<Members, "cluster">): readonly string[] {
  const { machines, spares = [] } = cluster;
  return spares.length === 0 ? machines : machines.filter((machine) => !spares.includes(machine));
}

/**
 * Whether membership changes are made by starting and stopping machines, which then discover each other,
 * instead of by an operator's command.
 */
export function movesMachines({ cluster, changes = [] }: Pick<Plan, "cluster" | "changes">): boolean {
  return cluster.discovery === true && changes.length > 0;
}

/**
 * Whether any machine may be outside the cluster during part of the run, because the plan has spare machines
 * or membership changes.
 */
export function hasOutsiders({ cluster: { spares = [] }, changes = [] }: Members): boolean {
  return spares.length + changes.length > 0;
}

export function membersAtLast(plan: Members): readonly string[] {
  const members = new Set(membersAtFirst(plan));
  for (const change of plan.changes ?? []) {
    const { add, drain, remove } = changeOf(change);
    for (const machine of [...drain, ...remove]) members.delete(machine);
    for (const machine of add) members.add(machine);
  }
  return plan.cluster.machines.filter((machine) => members.has(machine));
}

/** The machines that are members throughout the run, or all initial members if none is. */
export function lastingMembers(plan: Members): readonly string[] {
  const first = membersAtFirst(plan);
  const gone = new Set(
    (plan.changes ?? []).map(changeOf).flatMap(({ drain, remove }) => [...drain, ...remove]),
  );
  const lasting = first.filter((machine) => !gone.has(machine));
  return lasting.length > 0 ? lasting : first;
}

/** The smallest number of members at any time, whether or not abandoned changes take effect. */
export function fewestMembers({ cluster, changes = [] }: Members): number {
  let count = membersAtFirst({ cluster }).length;
  let fewest = count;
  for (const planned of changes) {
    const { add, drain, remove } = changeOf(planned);
    const more = add.length - drain.length - remove.length;
    count += planned.givesUpMs === undefined ? more : Math.min(0, more);
    fewest = Math.min(fewest, count);
  }
  return fewest;
}

export function changeOf({ add, drain, remove }: Moves): MembersChange {
  return { add: add ?? [], drain: drain ?? [], remove: remove ?? [] };
}

/** The view of the machine that knows the latest change, or null if no machine reports one. */
export function latestMembers(
  machines: readonly { readonly members?: KnownMembers | undefined }[],
): KnownMembers | null {
  const known = machines.flatMap(({ members }) => members ?? []);
  return known.reduce<KnownMembers | null>(
    (latest, one) => (latest === null || one.epoch > latest.epoch ? one : latest),
    null,
  );
}

/**
 * Appends a membership change to the plan that removes the standbys: former members that were replaced while
 * they were absent.
 */
export function withoutStandbys(plan: Plan, latest: KnownMembers | null): Plan {
  if (latest?.standbys === undefined) return plan;
  return { ...plan, changes: [...(plan.changes ?? []), { atMs: 0, remove: [...latest.standbys] }] };
}

/**
 * Rewrites the plan's membership changes to match the membership that the machines report. If the operator
 * gave up on a change, only the machines know whether it happened.
 */
export function withMembers(plan: Plan, latest: KnownMembers | null, unmade: UnmadeChange | undefined): Plan {
  if (unmade?.isUnsupported === true) return { ...plan, changes: [] };
  const isCertain = !(plan.changes ?? []).some(({ givesUpMs }) => givesUpMs !== undefined);
  // If membership changes by starting and stopping machines, no change can time out and be abandoned. So the
  // plan is already accurate, except for members that were replaced.
  if (movesMachines(plan)) return withoutStandbys(plan, latest);
  if (isCertain || latest === null) return plan;
  const first = membersAtFirst(plan);
  const add = latest.members.filter((machine) => !first.includes(machine));
  const remove = first.filter((machine) => !latest.members.includes(machine));
  return { ...plan, changes: [{ atMs: 0, add, remove }] };
}

/** Describes a membership change, for example as "add s1, remove n2". */
export function nameOf(change: MembersChange): string {
  return (["add", "drain", "remove"] as const)
    .flatMap((verb) => (change[verb].length === 0 ? [] : [`${verb} ${change[verb].join(" ")}`]))
    .join(", ");
}
