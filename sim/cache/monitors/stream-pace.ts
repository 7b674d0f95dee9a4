import { sizeOf } from "../../../src/base/hooks.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { Message } from "../../../src/base/messages.ts";
import { isPrompt, type Report } from "./watching.ts";

/** How late timers may be on a machine that does not stand still. */
const LATE_MS = 50;
interface Pace {
  lastMs: number;
  /** How long the next wait must be. The first one ends with a round that has begun before. */
  leastMs: number;
  mostMs: number;
  /** To whom it was sent in the last round. */
  readonly sentTo: Set<string>;
}

export interface StreamPace {
  sent(to: string, message: Message): void;
  forgotten(request: number): void;
}

/**
 * Follows when a primary sends a write again that some replica has not confirmed: soon at first, and then more and more slowly, up
 * to the time after which the repair finds what is missing.
 */
export function watchPace(
  { self, clock, timing, hooks }: Pick<PolicyKit, "self" | "clock" | "timing" | "hooks">,
  plan: Pick<Plan, "faults">,
  report: Report,
): StreamPace {
  const { retryMs, repairMs } = timing;
  const writes = new Map<number, Pace>();
  const isJudged = isPrompt(plan);
  /** Where there are more writes than are sent in one round, some have to wait. */
  const countMax = sizeOf(hooks, "writesPerRound");
  let crowdedMs = Number.NEGATIVE_INFINITY;

  function look({ lastMs, leastMs, mostMs }: Pace, isSent: boolean): void {
    const passedMs = clock.now().monoMs - lastMs;
    const isLate = passedMs > mostMs + LATE_MS && crowdedMs < lastMs;
    if (!isLate && (!isSent || passedMs >= leastMs - LATE_MS)) return;
    report(
      `${self} had a write on its way, and ${isSent ? "sent it again" : "did not send it again"} after ` +
        `${Math.round(passedMs)} ms, and not after ${leastMs} to ${mostMs} ms`,
    );
  }

  return {
    sent(to, message) {
      if (!isJudged || message.type !== "policy" || message.kind !== "append") return;
      const { request } = message;
      const { monoMs } = clock.now();
      const pace = writes.get(request);
      if (pace === undefined) {
        writes.set(request, { lastMs: monoMs, leastMs: 0, mostMs: retryMs, sentTo: new Set([to]) });
      }
      if (writes.size > countMax) crowdedMs = monoMs;
      if (pace === undefined) return;
      const isSameRound = !pace.sentTo.has(to);
      pace.sentTo.add(to);
      if (isSameRound) return;
      look(pace, true);
      pace.sentTo.clear();
      pace.sentTo.add(to);
      pace.lastMs = monoMs;
      pace.mostMs = Math.max(retryMs, Math.min(2 * pace.mostMs, repairMs));
      pace.leastMs = Math.max(retryMs, Math.min(pace.mostMs, repairMs - retryMs));
    },
    forgotten(request) {
      const pace = writes.get(request);
      if (writes.size > countMax) crowdedMs = clock.now().monoMs;
      writes.delete(request);
      if (pace !== undefined) look(pace, false);
    },
  };
}
