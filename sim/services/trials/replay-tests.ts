/**
 * Replays each request of a test suite in its recorded state, without restarts, and compares the response
 * with the test's.
 */
import { hashOf } from "../../engine/files/disk-cache.ts";
import {
  chooseReplays,
  type Replayed,
  stateBefore,
  trialRequestOf,
} from "../workloads/recorded-tests/choose.ts";
import type { TestRequest } from "../workloads/recorded-tests/suite.ts";
import { LOAD_STATE } from "../workloads/request-source.ts";
import { planned } from "./listed-pair.ts";
import { type TrialResponse, type Observation, isBackendCall } from "./observation.ts";
import { signatureOf } from "./orders.ts";
import { alone } from "./send-in-order.ts";
import { StateError, type TrialRunner } from "./trial-runner.ts";

/**
 * Stop restarting after this many restarts have not helped, since one costs as much as hundreds of replays.
 */
const VAIN_RESTARTS_MAX = 3;

const answerText = ({ status, isAccepted }: Pick<TrialResponse, "status" | "isAccepted">): string =>
  status === 0 ? "no answer" : status < 400 && !isAccepted ? `${status} with an error` : String(status);

function judged(request: TestRequest, { answers, calls, effects, crash }: Observation): Replayed {
  const answer = answers[0] as TrialResponse;
  if (crash !== null) return { cause: "the replay ends the program", detail: crash };
  if (answerText(answer) !== answerText(request)) {
    const body = typeof answer.body === "string" ? answer.body : JSON.stringify(answer.body);
    return {
      cause: `the test got ${answerText(request)} and the replay ${answerText(answer)}`,
      detail: body.replaceAll(/\s+/g, " "),
    };
  }
  const made = calls.filter(isBackendCall).map(signatureOf);
  // Also include the changed tables, since SQLite and file accesses do not appear as calls.
  const changed = effects.map(({ table, count }) => `${table} ${Math.sign(count)}`);
  const steps = [...new Set([...made, ...changed])].sort();
  return {
    kind: hashOf(JSON.stringify([request.label, answerText(request), steps])),
    hasEffects: effects.length > 0,
  };
}

/** @throws NotReadyError */
export async function replayTests(
  runner: TrialRunner,
  requests: readonly TestRequest[],
): Promise<Map<string, Replayed>> {
  async function replay(request: TestRequest): Promise<Replayed> {
    try {
      await runner.enter([planned(stateBefore(request.id), LOAD_STATE)]);
    } catch (error) {
      if (error instanceof StateError) return { cause: "the state cannot be loaded", detail: error.message };
      throw error;
    }
    runner.site.calls.traceSources(true);
    const seen = await runner.observe(alone(planned(trialRequestOf(request.id), request.id)));
    runner.site.calls.traceSources(false);
    // Include every call to a third-party API, since one on a pooled connection may be attributed to an
    // earlier request.
    const toProviders = runner.requester
      .callsSince(seen.calls[0]?.sentAt.timeUs ?? Infinity)
      .filter(({ to }) => runner.site.roleOf(to) === "provider");
    return judged(request, { ...seen, calls: [...seen.calls, ...toProviders] });
  }

  const replays = new Map<string, Replayed>();
  for (const { id, state } of requests)
    if (typeof state === "string") replays.set(id, { cause: "the state could not be read", detail: state });
  const settled = new Set<string>();
  let vainCount = 0;
  for (const request of chooseReplays(requests.filter(({ id }) => !replays.has(id)))) {
    let replayed = await replay(request);
    if (request.isAccepted && !request.isRead) {
      // Retry after a restart, since the programs may hold in-memory data from another test's state.
      if ("cause" in replayed && !settled.has(request.label) && vainCount < VAIN_RESTARTS_MAX) {
        runner.requireRestart();
        replayed = await replay(request);
        if ("cause" in replayed) vainCount++;
      }
      settled.add(request.label);
    }
    replays.set(request.id, replayed);
  }
  return replays;
}
