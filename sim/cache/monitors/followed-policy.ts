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
import { checkingAnswers } from "./reported-answers.ts";
import { namingIncarnations } from "./reported-incarnations.ts";
import { checkingSources } from "./reported-sources.ts";

/**
 * The same policy. If it promises anything at all, this reports nodes that report something untrue, or do not do what they have said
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
  const report = (contradiction: string): void => machine.journal(contradictionNote(contradiction));
  const counting = countingHolders(namingIncarnations(policy, report), machine, plan, report);
  const checking = askingAgain(
    checkingSources(checkingAnswers(counting, report), plan, report),
    plan,
    report,
  );
  if (policy.name === "paxos" && safe !== null) return promisingSafely(checking, safe, report);
  if (policy.name === "abd") return heedingRoom(checking, report);
  if (policy.name === "quorum") return heedingRoom(bringingUp(checking, report), report);
  return policy.name === "async-primary" ? keepingOrder(checking, plan, report) : checking;
}
