import type { MachineEnd } from "../../contract/invariant.ts";
import {
  changeOf,
  type KnownMembers,
  latestMembers,
  membersAtLast,
  withoutStandbys,
} from "../../contract/members.ts";
import type { Plan } from "../../contract/plan.ts";
import { listed } from "../wording.ts";
import { defineInvariant } from "../counterexample.ts";

/**
 * When the run ends, the members of the cluster agree about who they are, and no change is under way: a change that has begun is
 * completed, or nobody remembers it. And they are those that the operators wanted. A change that was given up is made or not,
 * as a whole. A replaced member that stands by is not expected back.
 *
 * Machines that left long ago may not have heard of it. One violation a machine.
 */
export const membersAgree = defineInvariant({
  name: "members-agree",
  isAtRest: true,
  isUnconditional: true,
  looksInside: true,
  dependsOnDelivery: true,
  summary: "When the run ends, all members agree on the membership, and no reconfiguration is incomplete.",
  check({ plan, machines }) {
    const latest = latestMembers(machines);
    if (latest === null) return [];
    const wrong = machines.flatMap((machine) => {
      const problem = latest.members.includes(machine.machine) ? problemOf(machine, latest) : null;
      return problem === null
        ? []
        : [
            {
              summary: `${machine.machine} ${problem} when the run ends`,
              notes: [
                `Every member should have finished switching to the latest membership: ${listed(latest.members)}.`,
              ],
            },
          ];
    });
    const expected = withoutStandbys(plan, latest);
    if (wrong.length > 0 || mayResult(expected, latest.members)) return wrong;
    const wanted = listed(membersAtLast(expected));
    return [
      { summary: `the members are ${listed(latest.members)} when the run ends, and should be ${wanted}` },
    ];
  },
});

function problemOf({ members }: MachineEnd, latest: KnownMembers): string | null {
  if (members === undefined) return null;
  if (members.epoch < latest.epoch) return `takes ${listed(members.members)} for the members`;
  return members.isChanging ? "remembers a change of members that is not complete" : null;
}

/** Whether the changes of the plan may lead to these members. */
function mayResult(plan: Plan, members: readonly string[]): boolean {
  const changes = (plan.changes ?? []).map((change) => {
    const { add, drain, remove } = changeOf(change);
    return { add, gone: [...drain, ...remove], isUnclear: change.givesUpMs !== undefined };
  });
  const wanted = membersAtLast(plan);
  const timesNamed = (machine: string): number =>
    changes.filter(({ add, gone }) => add.includes(machine) || gone.includes(machine)).length;
  const isAsWanted = (machine: string): boolean => wanted.includes(machine) === members.includes(machine);
  const named = changes.filter(({ isUnclear }) => isUnclear).map(({ add, gone }) => [...add, ...gone]);
  return (
    plan.cluster.machines.every((machine) => isAsWanted(machine) || named.flat().includes(machine)) &&
    named.every((machines) => {
      // What became of the others depends on later changes as well.
      const alone = machines.filter((machine) => timesNamed(machine) === 1);
      return alone.every(isAsWanted) || !alone.some(isAsWanted);
    })
  );
}
