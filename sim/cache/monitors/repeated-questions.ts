/**
 * While an operation lacks answers, its node asks again and again: soon at first, and then more and more slowly. Otherwise a message
 * that is lost makes it fail, or take long, and who is silent already gets more and more to do.
 */
import { IN_FLIGHT } from "../../../src/base/in-flight.ts";
import type { Operation } from "../../../src/replication/operation.ts";
import type { Policy } from "../../../src/policies/policy.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import type { QuorumCall } from "../../../src/replication/quorum/quorum-call.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { isPrompt, type Report, wrapped } from "./watching.ts";

/** How late timers may be on a machine that does not stand still. */
const LATE_MS = 50;
/** Waits are shortened by up to a half, so that not all come back together. */
const SHORTEST = 1 / 2;

/** The same policy, whose nodes are followed while they ask. */
export function askingAgain(policy: Policy, plan: Pick<Plan, "faults">, report: Report): Policy {
  if (!isPrompt(plan)) return policy;
  return wrapped(policy, (kit) =>
    policy.create({
      ...kit,
      gather(operation, options) {
        const call = kit.gather(operation, options);
        if (!call.isOver) follow(call, operation, kit, report);
        return call;
      },
    }),
  );
}

function follow(
  call: QuorumCall,
  operation: Operation,
  { self, clock, timing }: Pick<PolicyKit, "self" | "clock" | "timing">,
  report: Report,
): void {
  const { retryMs, retryMsMax, graceMs } = timing;
  /** What is stored later may have been forgotten. */
  const untilMs = operation.startedMonoMs + graceMs * IN_FLIGHT.operation;
  let lastMs: number = clock.now().monoMs;
  let { epoch, request } = call;
  let hasRepeated = false;
  let longestMs = retryMs;

  /** @returns how long ago it asked; null if that was later, when it went on to other members or in another incarnation */
  function look(): number | null {
    const { monoMs } = clock.now();
    const passedMs = monoMs - lastMs;
    lastMs = monoMs;
    if (call.epoch !== epoch || call.request.request !== request.request) {
      ({ epoch, request } = call);
      return null;
    }
    if (monoMs < untilMs && passedMs > longestMs + LATE_MS) {
      report(`${self} lacked answers to ${operation.id}, and did not ask again for ${passedMs} ms`);
    }
    return passedMs;
  }

  const resend = call.resend.bind(call);
  const checkAndResend = (): void => {
    if (!call.isOver) {
      const passedMs = look();
      if (hasRepeated && passedMs !== null && passedMs < retryMs * SHORTEST - 1) {
        report(`${self} asked again for answers to ${operation.id} after no more than ${passedMs} ms`);
      }
      hasRepeated = true;
      longestMs = Math.max(retryMs, Math.min(2 * longestMs, retryMsMax));
    }
    resend();
  };
  call.resend = checkAndResend;
  operation.context.defer(() => {
    // Only what it asked last is repeated.
    if (!call.isOver && operation.gather === call) look();
  });
}
