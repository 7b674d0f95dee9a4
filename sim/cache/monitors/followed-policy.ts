import type { Policy } from "../../../src/policies/policy.ts";
import { contradictionNote } from "../../engine/contract/system-note.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import type { SafeJournal } from "./synced-wal.ts";
import { countingHolders } from "./acknowledged.ts";
import { askingAgain } from "./repeated-questions.ts";
import { keepingOrder } from "./primary-watch.ts";
import { bringingUp } from "./quorum-watch.ts";
import { heedingRoom } from "./room-watch.ts";
import { promisingSafely } from "./safe-promises.ts";
import { tellingAnswers } from "./told-answers.ts";
import { namingLives } from "./reported-incarnations.ts";
import { tellingSources } from "./told-sources.ts";

/**
 * The same policy. If it promises anything at all, this reports nodes that tell something untrue, or do not do what they have said
 * to each other.
 *
 * @param safe what the node's disk has; null without a journal
 */
export function followed(
  policy: Policy,
  machine: Pick<MachineEnv, "id" | "incarnation" | "journal">,
  plan: Plan,
  safe: Pick<SafeJournal, "life"> | null,
): Policy {
  if (policy.promises.length === 0) return policy;
  const tell = (contradiction: string): void => machine.journal(contradictionNote(contradiction));
  const counting = countingHolders(namingLives(policy, tell), machine, plan, tell);
  const telling = askingAgain(tellingSources(tellingAnswers(counting, tell), plan, tell), plan, tell);
  if (policy.name === "paxos" && safe !== null) return promisingSafely(telling, safe, tell);
  if (policy.name === "abd") return heedingRoom(telling, tell);
  if (policy.name === "quorum") return heedingRoom(bringingUp(telling, tell), tell);
  return policy.name === "async-primary" ? keepingOrder(telling, plan, tell) : telling;
}
