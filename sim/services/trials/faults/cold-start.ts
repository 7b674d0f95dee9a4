/**
 * A lazy initializer runs in the first request after a start. If one of its calls fails, a later request must
 * try again.
 */
import { groupBy } from "../../../engine/kernel/collections.ts";
import { canFail, finishCalls, isEdge, type LiveCall } from "../../calls/live-call.ts";
import { type ListedPair, listedPair } from "../listed-pair.ts";
import { sentCallsIn } from "../observation.ts";
import { type TriedPair, UNTESTED } from "../results.ts";
import type { Site } from "../site.ts";
import { stepLines } from "../steps.ts";
import type { Survey } from "../survey.ts";
import type { TrialContext } from "../trial-context.ts";
import { recoveryResult } from "./away.ts";
import { harmIn, type Probe, sendProbes } from "./probes.ts";
import type { TrialPair } from "../plan-format.ts";

interface Target {
  readonly backend: string;
  /** The kind of call to fail. Default: the first call to the backend. */
  readonly call?: string;
}

/** The maximum number of initialization calls to test. Each one requires a restart of the programs. */
const PLACES_MAX = 8;
/**
 * How many later requests to compare a route's first request with. One is too few, since it may also follow a
 * restart.
 */
const REPEATS_MAX = 6;
/** Most services recover within this time after the fault. The others are tested again with the full wait. */
const FIRST_LOOK_MS = 3000;

/**
 * Finds lazy initialization in the call log: calls that the first request to a route made, but a later one
 * did not.
 *
 * @param earlier the calls of the survey's earlier runs
 */
export function listColdStarts(
  site: Site,
  { operations }: Survey,
  earlier: readonly LiveCall[],
): ListedPair[] {
  const all = [...earlier, ...site.calls.all];
  const backendOf = ({ to }: LiveCall): string => site.services.get(to) ?? to;
  const nameOf = (call: LiveCall): string => `${backendOf(call)} ${call.request.kind}`;
  const calls = all.filter(
    (call) =>
      site.roleOf(call.from) === "program" &&
      site.roleOf(call.to) !== "clients" &&
      call.request.protocol !== "tcp" &&
      !isEdge(call),
  );
  const byActivity = groupBy(calls, ({ activity }) => activity);
  const requests = all.filter(
    ({ from, request }) => site.roleOf(from) === "clients" && request.isHousekeeping !== true,
  );
  const firsts = [...groupBy(calls, nameOf).values()].map(([first]) => first);
  const groups = groupBy(firsts, (call) =>
    JSON.stringify([call.activity, call.to, call.request.isHousekeeping === true]),
  );
  const places = [...groups.values()].flatMap((group) => {
    const [{ activity, to, request }] = group;
    const { isHousekeeping } = request;
    const sent = requests.find((each) => each.activity === activity);
    if (sent === undefined) return [];
    const next = requests
      .slice(requests.indexOf(sent) + 1)
      .filter(
        (each) =>
          each.activity !== activity &&
          each.request.kind === sent.request.kind &&
          each.answer?.status === sent.answer?.status,
      )
      .slice(0, REPEATS_MAX)
      .map((each) => new Set(byActivity.get(each.activity)?.map(nameOf)));
    const once = group.filter((call) => next.length === 0 || next.some((names) => !names.has(nameOf(call))));
    const ofRoute = operations.find(({ seen }) => sentCallsIn(seen)[0]?.request.kind === sent.request.kind);
    // If a setup-only route triggered the initialization, use any operation that calls the same backend.
    const of = ofRoute ?? operations.find((each) => each.calls.some((call) => call.to === to));
    if (of === undefined || once.length === 0 || (next.length === 0 && isHousekeeping !== true)) return [];
    // Fail only the first call of a connection handshake, but both the first and the last of a series of
    // statements.
    const chosen = new Set([...once.slice(0, 1), ...(isHousekeeping === true ? [] : once.slice(-1))]);
    return [...chosen].map((call) => {
      const fault = { kind: "cold", backend: backendOf(call), call: call.request.kind } as const;
      const toSend = { before: of.before, requests: [of.request], reads: [] } as const;
      return listedPair(toSend, { settleMs: of.settleMs, fault }, 1, [of]);
    });
  });
  return places.slice(0, PLACES_MAX);
}

/**
 * Restarts the programs, sends the request with the fault, and probes after `recoveryMs`. @param target null
 * for a control
 */
async function afterColdStart(
  context: TrialContext,
  pair: TrialPair,
  target: Target | null,
  recoveryMs: number,
): Promise<{ hit: LiveCall | undefined; probes: Probe[] }> {
  const { runner, requestOf } = context;
  const { site } = runner;
  const probe = (): Promise<Probe[]> => sendProbes(context, [requestOf(pair.requests[0])], pair.settleMs);
  async function restart(): Promise<void> {
    await runner.effects.restartPrograms();
    await runner.untilUp();
    await runner.effects.take();
  }
  await runner.enter(pair.before.map(requestOf));
  await restart();
  let hit: LiveCall | undefined;
  const endingCount = site.endings().length;
  const stop = site.calls.listen((call, isAnswer, message) => {
    if (target === null || hit !== undefined || isAnswer || message === undefined) return;
    const { from, to, request } = call;
    if (site.roleOf(from) !== "program" || site.services.get(to) !== target.backend) return;
    if (target.call !== undefined && request.kind !== target.call) return;
    hit = call;
    const effect = canFail(call) && site.roleOf(to) !== "program" ? "fail" : "lose";
    site.driver.inject(effect, request.kind, { machine: from, message, untilUs: site.nowUs() });
  });
  site.calls.traceSources(true);
  await probe();
  site.calls.traceSources(false);
  stop();
  await runner.idle(recoveryMs);
  // Restart a program that has exited. Exiting is a valid way to recover, even if nothing is configured to
  // restart it.
  const endings = site.endings().slice(endingCount);
  if (endings.some(({ machine }) => !site.isUp(machine))) await restart();
  const first = await probe();
  // Probe again if the first probe fails, since a program may notice only through a request that it must
  // reinitialize.
  const probes = first[0]?.answer.isAccepted === true ? first : await probe();
  runner.requireRestart();
  return { hit, probes };
}

/** @param longMs how long the service may take to recover before a failure is reported */
export async function tryColdStart(
  context: TrialContext,
  pair: TrialPair,
  planned: Target,
  longMs: number,
): Promise<TriedPair> {
  const { runner, labelOf, requestOf } = context;
  const request = requestOf(pair.requests[0]);
  const works = ([probe]: readonly Probe[]): boolean => probe?.answer.isAccepted === true;
  const shortMs = Math.min(FIRST_LOOK_MS, longMs);
  runner.requireFresh();
  await runner.enter(pair.before.map(requestOf));
  const warm = await sendProbes(context, [request], pair.settleMs);
  if (!works(warm)) return UNTESTED;
  let target = planned;
  let tried = await afterColdStart(context, pair, target, shortMs);
  if (tried.hit === undefined) {
    // The planned call never happened, perhaps because a fix moved it to startup. Fail the backend's first
    // call instead.
    target = { backend: planned.backend };
    tried = await afterColdStart(context, pair, target, shortMs);
  }
  let harm = tried.hit === undefined ? null : harmIn(tried.probes, warm, labelOf);
  if (harm !== null) {
    // Compare with a fault-free control, since the restart or the wait alone may end a login session.
    const control = await afterColdStart(context, pair, null, longMs);
    if (!works(control.probes)) return UNTESTED;
    tried = await afterColdStart(context, pair, target, longMs);
    harm = harmIn(tried.probes, control.probes, labelOf);
  }
  if (tried.hit === undefined) return UNTESTED;
  if (harm === null) return recoveryResult(pair, "cold", null);
  const calls = finishCalls([tried.hit], context.secrets);
  return recoveryResult(pair, "cold", {
    summary: `When a call to ${target.backend} fails in the first request after a start, the service stays broken: ${longMs / 1000} s later, ${harm}.`,
    source: calls[0]?.source,
    steps: stepLines(calls, () => "fails"),
    notes: [],
    repairs:
      "clear the cached initialization promise when it rejects, so that the next request tries again; or initialize before listening",
  });
}
