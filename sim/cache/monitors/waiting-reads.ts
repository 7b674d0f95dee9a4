/**
 * Reads of one key may wait at a node for the answers to others. When that takes as long as it takes until a silent replica is asked
 * again, one of them asks anew. Otherwise a single question that is held up holds up all of them. Each of them can tell then which
 * replicas are silent.
 */
import type { Operation } from "../../../src/replication/operation.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { isPrompt, type Report } from "./watching.ts";

export interface WaitingReads {
  began(operation: Operation): void;
  /** The replicas of the key are asked, for all who wait. */
  asked(key: string): void;
}

/** Watches one incarnation of a node. */
export function watchWaitingReads(
  { self, clock, timing }: Pick<PolicyKit, "self" | "clock" | "timing">,
  plan: Pick<Plan, "faults">,
  report: Report,
): WaitingReads {
  const isJudged = isPrompt(plan);
  /** By key: who waits, and since when. */
  const waiting = new Map<string, Map<Operation, number>>();

  function look(key: string, sinceMs: number): void {
    if (clock.now().monoMs - sinceMs <= 2 * timing.retryMs) return;
    report(`${self} let a read of "${key}" wait for the answers to others, and did not ask anew`);
  }

  return {
    began(operation) {
      if (!isJudged) return;
      const { key, context } = operation;
      const all = waiting.get(key) ?? new Map<Operation, number>();
      const beganMs = clock.now().monoMs;
      waiting.set(key, all.set(operation, beganMs));
      context.defer(() => {
        if (operation.gather === null && clock.now().monoMs - beganMs > 2 * timing.retryMs) {
          report(`${self} waited for owners with a read of "${key}", and could not say for whom`);
        }
        const sinceMs = all.get(operation);
        if (sinceMs !== undefined) look(key, sinceMs);
        all.delete(operation);
      });
    },
    asked(key) {
      const all = waiting.get(key);
      for (const sinceMs of all?.values() ?? []) look(key, sinceMs);
      all?.clear();
    },
  };
}
