/**
 * Replays a recorded session in order. The state before each request becomes the checkpoint from which that
 * request is tested.
 */
import type { PlanOperation } from "../../engine/contract/plan.ts";
import type { RecordedSession, Replay, TrialRequest } from "../workloads/request-source.ts";
import type { TrialRunner } from "./trial-runner.ts";

/**
 * The wait before a replayed request that may rely on background work of an earlier one. A person is slower
 * than the replay.
 */
const PAUSE_MS = 6000;

type Planner = (request: TrialRequest) => PlanOperation;

export function replayOn(runner: TrialRunner, plan: Planner): Replay {
  return async (before, made, options) => {
    const request = plan(made);
    const { answer, effects } = await runner.replay(before, request, options?.waitsFirst ? PAUSE_MS : 0);
    if (answer?.isAccepted !== true) return null;
    const previous = before.at(-1);
    if (options?.waitsFirst && previous && runner.recording) runner.recording.settleMs[previous.f] = PAUSE_MS;
    return { request, output: answer.output, effects };
  };
}

/**
 * Replays with new row ids, so that tests can move between recorded states without a restart. That relies on
 * the inferred references between requests. If a request fails, a second replay keeps the original ids and
 * all reads, and the better replay is used.
 */
export async function replaySession(
  runner: TrialRunner,
  session: RecordedSession,
  plan: Planner,
): Promise<void> {
  const withOriginalIds: string[] = [];
  runner.recording = { settleMs: {}, remembered: [], withOriginalIds };
  const linked = await session.replay(replayOn(runner, plan), { keepsReads: false });
  if (linked.missCount === 0) return linked.adopt();

  runner.requireRestart();
  const send = replayOn(runner, (made) => {
    const request = plan(made);
    withOriginalIds.push(request.id);
    return request;
  });
  const exact = await session.replay(send, { keepsReads: true });
  const isBetter = exact.missCount < linked.missCount;
  runner.recording.withOriginalIds = isBetter ? exact.requests.map(({ id }) => id) : [];
  if (!isBetter) runner.requireRestart();
  (isBetter ? exact : linked).adopt();
}
