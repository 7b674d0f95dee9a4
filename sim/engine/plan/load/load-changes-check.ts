import type { StepNames } from "../../world/faults/when.ts";
import { checkOneStep, checkSteps } from "./load-when-check.ts";
import { durationText } from "../../world/quantities/quantity-text.ts";
import { checkName, problem } from "./load-names.ts";
import type { ContentProblem, Path } from "./load-problem.ts";
import { changeOf, fewestMembers, membersAtFirst, type Moves } from "../../contract/members.ts";
import type { Plan } from "../../contract/plan.ts";
import { minorityOf, type Scenario } from "../scenario/scenario.ts";

export function checkChanges(plan: Plan, steps: Partial<StepNames> | undefined): ContentProblem[] {
  const { changes = [], phases } = plan;
  const late = changes.flatMap(({ atMs }, index): ContentProblem[] => {
    if (atMs <= phases.healMs) return [];
    const message = `expected at most phases.healMs (${phases.healMs}), got ${atMs}: it must be complete by the end`;
    return [problem(["changes", index, "atMs"], message)];
  });
  const moves = checkMoves(plan.cluster, changes);
  const asked = checkContactedMachines(plan.cluster, changes);
  const awaited = changes.flatMap(({ when }, index) => {
    if (when === undefined) return [];
    const path = ["changes", index, "when"];
    const found = checkSteps(path, when, steps);
    return found.length > 0 ? found : checkOneStep(path, when, "change");
  });
  return [...late, ...asked, ...awaited, ...(moves.length > 0 ? moves : checkAbandonedChanges(plan))];
}

export function checkScenarioChanges(
  { cluster, changes, phases }: Scenario,
  steps: Partial<StepNames> | undefined,
): ContentProblem[] {
  const late = changes.flatMap(({ at, meanwhile }, index): ContentProblem[] => {
    if (meanwhile !== undefined && index === 0) {
      return [problem(["changes", index, "meanwhile"], "there is no previous change: use `at` instead")];
    }
    if (at.max <= phases.safetyMs) return [];
    const message = `expected a time within the safety phase (${durationText(phases.safetyMs)}), got ${durationText(at.max)}`;
    return [problem(["changes", index, "at"], message)];
  });
  const awaited = changes.flatMap(({ when }, index) =>
    when === undefined ? [] : checkSteps(["changes", index, "when"], when, steps),
  );
  return [
    ...late,
    ...checkContactedMachines(cluster, changes),
    ...awaited,
    ...checkMembersStay(cluster, changes),
  ];
}

export function checkMembersStay(cluster: Plan["cluster"], changes: Scenario["changes"]): ContentProblem[] {
  const moves = checkMoves(cluster, changes);
  return moves.length > 0 ? moves : checkLostMachines(cluster, changes);
}

/**
 * Checks that membership changes leave enough machines when `cluster.discovery` is on. In that mode, a
 * removed machine is destroyed with its disk, and new machines know only the initial members.
 */
function checkLostMachines(cluster: Plan["cluster"], changes: Scenario["changes"]): ContentProblem[] {
  if (cluster.discovery !== true) return [];
  const most = minorityOf(cluster.replication);
  const found = changes.flatMap(({ remove = [] }, index) => {
    const message =
      `with discovery these machines are lost at once, and a majority of ${cluster.replication} replicas must stay: ` +
      `remove at most ${most}, or drain them`;
    return remove.length > most ? [problem(["changes", index, "remove"], message)] : [];
  });
  let [count, joining] = [membersAtFirst({ cluster }).length, 0];
  for (const [index, change] of changes.entries()) {
    const { add, drain, remove } = changeOf(change);
    if (change.meanwhile === undefined) [count, joining] = [count + joining, 0];
    count -= drain.length + remove.length;
    joining += add.length;
    if (count >= leastMembers(cluster) || found.length > 0) continue;
    const message = `with discovery, this may leave ${count} members before new ones have joined: add them in an earlier change`;
    found.push(problem(["changes", index], message));
  }
  found.push(...checkOverlaps(changes));
  const gone = new Set(changes.map(changeOf).flatMap(({ drain, remove }) => [...drain, ...remove]));
  if (!membersAtFirst({ cluster }).every((machine) => gone.has(machine))) return found;
  const message =
    "with discovery, new machines know only the addresses of the first members: let one of them stay";
  return [...found, problem(["changes"], message)];
}

/**
 * Rejects overlapping changes that name the same machine. Each is retried until it succeeds, so either one
 * could take effect last.
 */
function checkOverlaps(changes: Scenario["changes"]): ContentProblem[] {
  let underWay: readonly string[] = [];
  return changes.flatMap((change, index) => {
    const { add, drain, remove } = changeOf(change);
    const named = [...add, ...drain, ...remove];
    if (change.meanwhile === undefined) underWay = [];
    const twice = named.find((machine) => underWay.includes(machine));
    underWay = [...underWay, ...named];
    const message = `with discovery, "${twice}" cannot join and leave in overlapping changes: use \`at\` instead, which waits for the change before`;
    return twice === undefined ? [] : [problem(["changes", index, "meanwhile"], message)];
  });
}

function checkContactedMachines({ machines }: Plan["cluster"], changes: readonly Moves[]): ContentProblem[] {
  return changes.flatMap(({ asks }, index) =>
    asks === undefined ? [] : checkName(["changes", index, "asks"], "machines", asks, machines),
  );
}

/**
 * Checks that added machines are not yet members, that leaving machines are members, and that enough members
 * remain.
 */
function checkMoves(cluster: Plan["cluster"], changes: readonly Moves[]): ContentProblem[] {
  const members = new Set(membersAtFirst({ cluster }));
  return changes.flatMap((moves, index): ContentProblem[] => {
    const path = ["changes", index];
    const change = changeOf(moves);
    const found: ContentProblem[] = [];
    const check = (field: "add" | "drain" | "remove", isMember: boolean, what: string): void => {
      for (const [place, machine] of change[field].entries()) {
        const here: Path = [...path, field, place];
        const unknown = checkName(here, "machines", machine, cluster.machines);
        found.push(...unknown);
        if (unknown.length > 0) continue;
        if (members.has(machine) !== isMember) found.push(problem(here, `"${machine}" is ${what} by then`));
        if (isMember) members.delete(machine);
        else members.add(machine);
      }
    };
    check("drain", true, "no member");
    check("remove", true, "no member");
    check("add", false, "a member");
    if (change.add.length + change.drain.length + change.remove.length === 0) {
      found.push(problem(path, "names no machine: list the machines to add, drain or remove"));
    }
    if (members.size < (index < changes.length - 1 ? leastMembers(cluster) : cluster.replication)) {
      const message = `leaves ${members.size} members for a replication of ${cluster.replication}: add machines in the same change`;
      found.push(problem(path, message));
    }
    return found;
  });
}

/**
 * The fewest members allowed between two membership changes. With `discovery` on, a majority of the replicas
 * suffices, because a departed member keeps its place in the cluster until a new machine replaces it.
 */
function leastMembers({ discovery = false, replication }: Plan["cluster"]): number {
  return discovery ? replication - minorityOf(replication) : replication;
}

/** Checks that enough members remain even if the changes that the operator abandons never take effect. */
function checkAbandonedChanges({ cluster, changes = [] }: Plan): ContentProblem[] {
  const fewest = fewestMembers({ cluster, changes });
  if (fewest >= cluster.replication || changes.every(({ givesUpMs }) => givesUpMs === undefined)) return [];
  const message = `leave ${fewest} members for a replication of ${cluster.replication} if the changes that the operator abandons never happen`;
  return [problem(["changes"], message)];
}
