/**
 * Tests startup during a database outage. A program may exit or wait, but must not stay broken once the
 * database is back.
 */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import { ALL_OR_NONE } from "../../../campaign/trials/trials.ts";
import { finishCalls, type LiveCall } from "../../calls/live-call.ts";
import { type ListedPair, listedPair } from "../listed-pair.ts";
import { faultCount, reported, settingText, trialFinding, type TriedPair, UNTESTED } from "../results.ts";
import type { Site } from "../site.ts";
import { placeOf, stepLines, withoutMiddle } from "../steps.ts";
import { requestIn } from "../surveyed.ts";
import type { Survey } from "../survey.ts";
import type { TrialContext } from "../trial-context.ts";
import { NotReadyError } from "../trial-runner.ts";
import { harmIn, type Probe, sendProbes } from "./probes.ts";
import { ownNameOf } from "../settings.ts";
import type { TrialPair } from "../plan-format.ts";

export const AWAY_RULE = "stays-broken";

/** The outage outlasts the MongoDB driver's 30 s connection timeout. */
const AWAY_MS = 45_000;
/** Stop restarting a program after this many exits: each restart is slow, and more would show nothing new. */
const EXITS_MAX = 2;
/**
 * A cluster may respawn crashed workers thousands of times. A cluster with a retry limit probably reaches it
 * before this count.
 */
const WORKER_CRASHES_MAX = 20;
/**
 * Most programs recover within this time after the database is back. The others are tested again with a
 * longer wait.
 */
const FIRST_LOOK_MS = 15_000;
const REQUESTS_MAX = 12;

const machinesWhere = (site: Site, test: (machine: string) => boolean): string[] =>
  [...site.services.keys()].filter(test);

/**
 * Lists one outage test for each store that a program calls during startup, before the first client request.
 */
export function listAway(site: Site, { operations }: Survey): ListedPair[] {
  const { all } = site.calls;
  const firstRequestAt = all.findIndex(({ from }) => site.roleOf(from) === "clients");
  const early = all.slice(0, firstRequestAt);
  const called = early.filter(
    ({ from, to }) => site.roleOf(from) === "program" && site.roleOf(to) === "store",
  );
  const usable = operations.filter(({ isOnlyForRaces }) => !isOnlyForRaces);
  // Choose the stored state to test in. For a recorded session, use the one before its last write, which has
  // the most data.
  const { before = [] } =
    usable.find(({ source }) => !source.session) ?? usable.findLast(({ isRead }) => !isRead) ?? {};
  return [...new Set(called.map(({ to }) => site.services.get(to) as string))].sort().flatMap((store) => {
    const rankOf = ({ calls, settleMs }: (typeof usable)[number]): number =>
      2 * Number(calls.some(({ to }) => site.services.get(to) === store)) + Math.sign(settleMs);
    const candidates = usable
      .filter((each) => each.source.session !== undefined || each.before.at(-1) === before.at(-1))
      .toSorted((a, b) => rankOf(b) - rankOf(a))
      .slice(0, REQUESTS_MAX);
    const requests = candidates.flatMap((each) => requestIn(each, before));
    if (requests[0] === undefined) return [];
    const settleMs = Math.max(...candidates.map((each) => each.settleMs));
    const sent = { before, requests: [requests[0]], reads: requests } as const;
    return listedPair(sent, { settleMs, fault: { kind: "away", store } }, 1, candidates);
  });
}

class AwayTrials {
  failedCalls: LiveCall[] = [];
  private readonly context: TrialContext;
  private readonly pair: TrialPair;
  private readonly store: string;

  constructor(context: TrialContext, pair: TrialPair, store: string) {
    this.context = context;
    this.pair = pair;
    this.store = store;
  }

  probe(requests: readonly PlanOperation[] = this.pair.reads.map(this.context.requestOf)): Promise<Probe[]> {
    return sendProbes(this.context, requests, this.pair.settleMs);
  }

  /**
   * Starts the programs during the outage, and sends the probe requests after it. Returns null if the service
   * is not listening.
   *
   * @param isControl start the programs only once the database is back
   */
  async afterStart(recoveryMs: number, isControl = false): Promise<Probe[] | null> {
    const { runner, requestOf } = this.context;
    try {
      await runner.enterAfterStart(this.pair.before.map(requestOf), async () => {
        await this.takeAway(isControl);
        await runner.site.driver.wait(recoveryMs);
        // Discard the changes recorded during startup, so that the next rollback does not undo them.
        await runner.effects.take();
        // Send warm-up requests, since a program may need a request to notice that it must reconnect or exit.
        if (runner.site.isListening())
          await this.probe([...runner.setup.slice(0, 1), ...this.pair.reads.map(requestOf)]);
      });
      return await this.probe();
    } catch (error) {
      if (error instanceof NotReadyError) return null;
      throw error;
    } finally {
      runner.requireRestart();
    }
  }

  private async takeAway(isControl: boolean): Promise<void> {
    const { site, requester } = this.context.runner;
    const programs = machinesWhere(site, (each) => site.roleOf(each) === "program" && site.isUp(each));
    const backUs = site.nowUs() + AWAY_MS * 1000;
    const stopUntil = (machine: string, untilUs: number): void =>
      site.driver.inject("crash", "start", { machine, message: undefined, untilUs });
    for (const machine of machinesWhere(site, (each) => site.services.get(each) === this.store))
      stopUntil(machine, isControl ? site.nowUs() + 1000 : backUs);
    const running = new Set(programs);
    const { length } = site.endings();
    while (site.nowUs() < backUs) {
      for (const machine of running) {
        const endings = site.endings().slice(length);
        const exits = endings.filter((each) => each.machine === machine);
        const isCrashLoop = exits.length >= EXITS_MAX || site.crashedWorkersOn(machine) >= WORKER_CRASHES_MAX;
        if (!isControl && !isCrashLoop) continue;
        running.delete(machine);
        stopUntil(machine, backUs);
      }
      await site.driver.wait(50);
    }
    site.calls.traceSources(false);
    this.failedCalls = requester
      .callsSince(backUs - AWAY_MS * 1000)
      .filter(({ from, to }) => programs.includes(from) && site.services.get(to) === this.store);
    // Restart programs that have exited, as an operator would, even if the machine file has no supervisor.
    for (const machine of programs) if (!site.isUp(machine)) stopUntil(machine, site.nowUs() + 1000);
  }
}

/** @param longMs how long the programs may take to recover once the store is back */
export async function tryAway(
  context: TrialContext,
  pair: TrialPair,
  store: string,
  longMs: number,
): Promise<TriedPair> {
  const { runner, labelOf, requestOf } = context;
  const trials = new AwayTrials(context, pair, store);
  const works = (probes: readonly Probe[] | null): probes is Probe[] =>
    probes?.some(({ answer }) => answer.isAccepted) === true;
  const harmOf = (seen: Probe[] | null, usual: Probe[]): string | null =>
    seen === null ? "the service does not listen" : harmIn(seen, usual, labelOf);
  runner.requireFresh();
  await runner.enter(pair.before.map(requestOf));
  let usual: Probe[] | null = await trials.probe();
  let harm = works(usual) ? harmOf(await trials.afterStart(Math.min(FIRST_LOOK_MS, longMs)), usual) : null;
  if (harm !== null) {
    // Compare with a run that restarts the store before the programs, since a restart alone may lose data or
    // shift jobs.
    usual = await trials.afterStart(longMs, true);
    runner.site.calls.traceSources(works(usual));
    harm = works(usual) ? harmOf(await trials.afterStart(longMs), usual) : null;
  }
  if (!works(usual)) return UNTESTED;
  if (harm === null) return recoveryResult(pair, "away", null);
  const summary = `When ${store} is unreachable while the service starts, it stays broken: ${longMs / 1000} s after ${store} is back, ${harm}.`;
  const calls = finishCalls(trials.failedCalls, context.secrets);
  const shown = [...new Map(calls.map((call) => [`${call.from} ${placeOf(call)}`, call])).values()];
  const { source, stack = [] } = shown.find((call) => call.source !== null) ?? {};
  const callers = stack.filter((each) => each !== source).map(({ file, line }) => `${file}:${line}`);
  return recoveryResult(pair, "away", {
    summary,
    source,
    steps: withoutMiddle(stepLines(shown, ({ from }) => from)),
    notes: callers.length === 0 ? [] : [`Called from ${callers.join(", ")}.`],
    repairs:
      "exit if a startup step fails, or retry the step until it works. Do not reuse the promise of a failed connection",
  });
}

type Outage = Pick<Parameters<typeof trialFinding>[0], "summary" | "source" | "steps" | "notes" | "repairs">;

/** @param outage describes how the service stayed broken after the fault. Null if it recovered */
export function recoveryResult(pair: TrialPair, fault: "away" | "cold", outage: Outage | null): TriedPair {
  const cause = ownNameOf(pair) as string;
  const faults = [faultCount(`(${cause})`, fault, outage && { isFailure: true })];
  if (outage === null) return { orderCount: 1, faults, cause, suspect: null };
  const { summary, ...evidence } = outage;
  const finding = trialFinding({
    invariant: ALL_OR_NONE,
    rule: AWAY_RULE,
    damage: "outage",
    summary,
    cause,
    ...evidence,
    accept: settingText("partialFailures", cause),
    operations: [],
  });
  return { ...reported(finding, true, `The ${cause}`), faults };
}
