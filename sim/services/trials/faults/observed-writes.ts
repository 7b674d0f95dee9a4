/**
 * Finds the statements that change stored data although their text does not say so, such as `TRUNCATE`, a
 * `DO` block or a function.
 */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import { isEdge, type LiveCall } from "../../calls/live-call.ts";
import { lastingIn } from "../settings.ts";
import type { TrialRunner } from "../trial-runner.ts";
import { inTrial } from "./open-trial.ts";
import { isWrite } from "./points.ts";

const STEP_MS = 5;

/** A statement outside of a transaction that is neither a known write nor a plain query of tables. */
export function mayHideWrite(call: LiveCall): boolean {
  const { protocol, kind, access, isHousekeeping } = call.request;
  if (protocol !== "postgres" && protocol !== "mysql") return false;
  if (call.transaction !== null || isHousekeeping === true || isEdge(call) || isWrite(call)) return false;
  const { reads = [] } = access ?? {};
  const text = kind.toLowerCase().replaceAll('"', "");
  return !text.startsWith("select ") || reads.length === 0 || reads.some((name) => text.includes(`${name}(`));
}

/**
 * Sends the request, and compares the stored data before and after each statement that may write unnoticed,
 * such as a function call in a SELECT. Call `runner.enter` first.
 * @returns the kinds of the statements that changed data
 */
export function observeWrites(
  runner: TrialRunner,
  request: PlanOperation,
  settleMs: number,
  isIgnored: (table: string) => boolean,
): Promise<string[]> {
  const { site } = runner;
  return inTrial(runner, async (trial) => {
    const open = trial.send(request);
    const held: LiveCall[] = [];
    const stop = site.calls.listen((call, _isAnswer, message) => {
      if (call.activity !== open.operation || !mayHideWrite(call)) return;
      message?.holdUntil(site.nowUs() + 3 * STEP_MS * 1000);
      held.push(call);
    });
    const statesBefore = new Map<LiveCall, string>();
    const kinds = new Set<string>();
    while (open.sent.ended === null) {
      await site.driver.wait(STEP_MS);
      for (const call of held.splice(0)) {
        const state = JSON.stringify(lastingIn((await trial.look([])).effects, isIgnored));
        if (!statesBefore.has(call)) statesBefore.set(call, state);
        if (statesBefore.get(call) !== state) kinds.add(call.request.kind);
      }
    }
    stop();
    await trial.answerTo(open);
    await trial.settle(settleMs);
    return [...kinds];
  });
}
