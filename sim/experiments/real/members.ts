import type { MembersChange } from "../../engine/contract/members.ts";
import type { RealMachine } from "./real-machine.ts";

/**
 * Changes members as operators do: starts the program of a new one, and ends that of a drained one in order.
 * Nobody can end a lost one, so another member is asked to remove it.
 *
 * @param asked the machine that the operator asks
 * @returns null when the change is complete. Otherwise ask again.
 */
export async function changeMembers(
  machines: ReadonlyMap<string, RealMachine>,
  asked: string,
  { add, drain, remove }: MembersChange,
): Promise<string | null> {
  const those = (names: readonly string[]): RealMachine[] =>
    names.flatMap((name) => machines.get(name) ?? []);
  for (const machine of those(add)) machine.join();
  for (const machine of those(drain)) machine.leave();
  const isDone = those(add).every(({ isIn }) => isIn) && those(drain).every(({ isOut }) => isOut);
  if (!isDone) return "under way";
  // This comes last, because a member that is back joins again.
  return remove.length === 0 ? null : ((await machines.get(asked)?.inside.remove(remove)) ?? null);
}
