import { changeOf, nameOf } from "../../../engine/contract/members.ts";
import type { Plan } from "../../../engine/contract/plan.ts";
import type { PlanPart } from "../../explain/necessary-parts.ts";
import { plannedText } from "./certificate.ts";
import { choiceText } from "./choice-text.ts";
import { faultText } from "./plan-summary.ts";
import { showsKeys } from "./without-keys.ts";

/** Describes a part of a plan in one line. Returns "" if the plan has no such part. */
export function partText({ part, index, effect }: PlanPart, plan: Plan, isBrief = false): string {
  switch (part) {
    case "fault": {
      const fault = plan.faults[index];
      return fault === undefined ? "" : `fault: ${faultText(fault)}`;
    }
    case "change": {
      const change = plan.changes?.[index];
      return change === undefined ? "" : `change: ${nameOf(changeOf(change))}`;
    }
    case "detour":
      return entryText("detour", plan.detours, index);
    case "choice":
      return effect === undefined
        ? entryText("choice", plan.choices, index)
        : `choice: ${choiceText(effect)}`;
    case "operation": {
      const operation = plan.operations[index];
      if (operation === undefined) return "";
      const text = plannedText(showsKeys(plan) ? operation : { ...operation, key: "" });
      if (!isBrief) return `${operation.id}: ${text}`;
      // The seed of a generated request means nothing to the reader.
      const plain = text.replace(/,"seed":\d+| \{"seed":\d+\}/, "");
      return `operation ${operation.id}: ${operation.f === "final-check" ? "the final reads, which check what was stored" : plain}`;
    }
  }
}

function entryText(what: string, record: Readonly<Record<string, number>> = {}, index: number): string {
  const entry = Object.entries(record)[index];
  return entry === undefined ? "" : `${what}: ${entry[0]} = ${entry[1]}`;
}
