/** Tries the faults of one place. Trials nominate a suspect, and a run from a new start confirms it, after the longest wait. */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import type { FaultCount, TrialCheck, TrialFault, TrialPair } from "../../../engine/contract/trials.ts";
import type { TrialContext, TriedPair } from "../trial-context.ts";
import { type Answer, hasFailed, hasHung, type Observation } from "../observation.ts";
import { isSamePair, type PartialFailureSettings } from "../settings.ts";
import { causeOf, checkOf, findingOf, type Suspect, warningText } from "./finding.ts";
import { OpenTrial } from "./open-trial.ts";
import {
  arm,
  type ArmedFault,
  endsProcess,
  type Fault,
  FAULTS,
  isCommitPoint,
  isSamePoint,
  type Point,
  pointsOf,
} from "./points.ts";
import { type Controls, isAcknowledged, readDifference, diffOf } from "./effect-diff.ts";
import { START, tryStart } from "./replicas.ts";
import { type Attempt, isTurnedAway, judge, missingRouteIn, type Stage, type Verdict } from "./verdict.ts";

/** A restart, a new connection and a first retry are over by then. */
const RECOVERY_MS = 3000;
/** BullMQ finds a stalled job within this time. */
const SEARCH_SETTLE_MS = 100_000;
/** Long enough for a job that looks each minute for what is older than five. */
export const SETTLE_MS = 360_000;

interface Settings extends PartialFailureSettings {
  readonly isOff: (check: TrialCheck) => boolean;
}

/** What one trial does: a fault at a call, or a delivery of the pair without any. */
type Case =
  { readonly point: Point; readonly fault: Fault } | { readonly fault: null; readonly isReordered: boolean };

/** A trial without faults, after a short wait and after a long one. */
interface Control {
  readonly soon: Observation;
  readonly late: Observation;
}

interface LongControls {
  readonly all: Control;
  readonly none: Control;
}

/** The controls of a request serve all of its places. */
export class FaultSearch {
  private readonly context: TrialContext;
  private readonly settings: Settings;
  private readonly known = new Map<string, FaultTrials | null>();

  constructor(context: TrialContext, settings: Settings) {
    this.context = context;
    this.settings = settings;
  }

  async try(pair: TrialPair, confirms: boolean): Promise<TriedPair> {
    const { context, settings, known } = this;
    if (pair.fault?.kind === START) return tryStart(context, pair);
    const name = JSON.stringify([pair.before, pair.requests]);
    for (const restarts of new Set([pair.restarts === true, true])) {
      if (known.get(name)) break;
      const trials = new FaultTrials(context, settings, { ...pair, restarts });
      known.set(name, (await trials.prepare()) ? trials : null);
    }
    return (await known.get(name)?.run(pair, confirms)) ?? { orderCount: 0, suspect: null, isUntested: true };
  }
}

class FaultTrials {
  private readonly context: TrialContext;
  private readonly settings: Settings;
  private readonly pair: TrialPair;
  private readonly requests: readonly [PlanOperation, PlanOperation];
  private readonly reads: readonly PlanOperation[];
  private readonly soonMs: number;
  private all!: Observation;
  private none!: Observation;
  private points: readonly Point[] = [];
  /** By the length of the long wait. */
  private readonly controls = new Map<number, LongControls>();

  constructor(context: TrialContext, settings: Settings, pair: TrialPair) {
    this.context = context;
    this.settings = settings;
    this.pair = pair;
    this.requests = [context.requestOf(pair.requests[0]), context.requestOf(pair.requests[1])];
    this.reads = pair.reads.map(context.requestOf);
    this.soonMs = pair.settleMs + RECOVERY_MS;
  }

  /** Runs the request without a fault, twice, to learn what differs anyway. False if it is refused, or does not repeat. */
  async prepare(): Promise<boolean> {
    const { variation, runner, isIgnored } = this.context;
    const [all, again] = [await this.control(true), await this.control(true)];
    const [none, idle] = [await this.control(false), await this.control(false)];
    variation.learn(all.soon, again.soon);
    variation.learn(none.soon, idle.soon);
    [this.all, this.none] = [all.soon, none.soon];
    const isSound = ({ soon }: Control): boolean =>
      soon.crash === null && soon.answers[0]?.isAccepted === true;
    const { extent, unlikeAll } = this.stageOf(again.soon).diff;
    const isRemembered = unlikeAll !== null && this.pair.restarts !== true;
    if (!isSound(all) || !isSound(again) || extent !== "all" || isRemembered) {
      runner.requireRestart();
      return false;
    }
    const others = pointsOf(runner.site, again.soon, isIgnored);
    this.points = pointsOf(runner.site, all.soon, isIgnored).filter(({ at }) =>
      others.some((other) => isSamePoint(other.at, at)),
    );
    return true;
  }

  async run({ fault }: TrialPair, confirms: boolean): Promise<TriedPair> {
    const { context, settings } = this;
    const faults: FaultCount[] = [];
    const request = context.labelOf(this.requests[0].f);
    let [orderCount, found] = [0, null as Suspect | null];
    for (const each of this.casesOf(fault as NonNullable<TrialPair["fault"]>)) {
      const longMs = Math.min(SEARCH_SETTLE_MS, settings.settleMs ?? Infinity);
      let tried = await this.judged(each, longMs, false);
      if (tried === null) {
        // A token may have expired, or an earlier fault may have left something in memory.
        context.runner.requireRestart();
        tried = await this.judged(each, longMs, false);
      }
      if (tried?.verdict?.isFailure === true) context.runner.requireRestart();
      if (confirms && tried?.verdict) tried = await this.judged(each, settings.settleMs ?? SETTLE_MS, true);
      if (tried === null) continue;
      const { attempt, verdict } = tried;
      orderCount++;
      faults.push(...countsOf(request, attempt, verdict));
      if (verdict !== null && (found === null || verdict.isFailure)) found = { attempt, verdict };
      if (verdict?.isFailure === true) break;
    }
    const suspect = found;
    const at = fault !== undefined && "at" in fault ? fault.at : null;
    const isGone = at !== null && !this.points.some((point) => isSamePoint(point.at, at));
    const counts = { orderCount, faults, ...(isGone && { goneCall: at.name }) };
    if (suspect === null) return { ...counts, suspect, ...(orderCount === 0 && { isUntested: true }) };
    const warning = suspect.verdict.isFailure ? undefined : warningText(suspect, context);
    const describe = () => findingOf(suspect, context);
    return { ...counts, cause: causeOf(suspect, context), suspect: { warning, describe } };
  }

  /** A repair changes the calls. A saved plan whose call is gone tries all of them. */
  private casesOf(fault: NonNullable<TrialPair["fault"]>): Case[] {
    if (!("at" in fault)) return [{ fault: null, isReordered: fault.kind === "reorder" }];
    const casesAt = (points: readonly Point[]): Case[] =>
      points.flatMap((point) =>
        point.faults
          .filter((each) => endsProcess(each) === (fault.kind === "process"))
          .map((each) => ({ point, fault: each })),
      );
    const own = casesAt(this.points.filter(({ at }) => isSamePoint(at, fault.at)));
    return own.length > 0 ? own : casesAt(this.points);
  }

  /** Null if the fault has not happened. */
  private async judged(
    tried: Case,
    longMs: number,
    isFresh: boolean,
  ): Promise<{ attempt: Attempt; verdict: Verdict | null } | null> {
    const record = await this.during(isFresh, (trial) => this.attempt(trial, tried, longMs, isFresh));
    if (record === null) return null;
    let attempt = record(undefined);
    let verdict = this.verdictOf(tried, attempt);
    const needsControls = verdict !== null && !["crash", "hang", "unseen"].includes(verdict.kind);
    if (tried.fault === "slow-worker") {
      // Without a fault, either may be first. So the control is the opposite order.
      const commit = this.points.find(({ at }) => !at.isLate && isCommitPoint(at));
      const all = await this.control(true, longMs, isFresh, commit);
      attempt = record({ all, none: await this.control(false, longMs, isFresh) });
      verdict = this.verdictOf(tried, attempt);
    } else if (needsControls && attempt.waitedMs >= longMs) {
      // In a long time, periodic jobs change things too.
      if (!this.controls.has(longMs)) {
        const [all, none] = [
          await this.control(true, longMs, isFresh),
          await this.control(false, longMs, isFresh),
        ];
        this.context.variation.learn(this.all, all.soon);
        this.controls.set(longMs, { all, none });
      }
      attempt = record(this.controls.get(longMs));
      verdict = this.verdictOf(tried, attempt);
    }
    if (verdict?.isFailure === true && verdict.mayBeOptional === true && (await this.isRestOptional(tried)))
      verdict = { ...verdict, isFailure: false };
    // What the service would do next is unknown if the stand-in of a provider lacks that route.
    if (verdict !== null && verdict.kind !== "crash" && missingRouteIn(verdict.stage.seen) !== undefined)
      verdict = { ...verdict, isFailure: false };
    return { attempt, verdict: verdict !== null && this.settings.isOff(checkOf(verdict)) ? null : verdict };
  }

  private verdictOf(tried: Case, attempt: Attempt): Verdict | null {
    const { first } = attempt;
    const { extent, unlikeAll, unlikeNone } = first.diff;
    if (tried.fault === "slow-commit") {
      const isUnseen = unlikeAll !== null && (unlikeNone === null || unlikeAll.read.status === 404);
      return isUnseen && attempt.isAcknowledged ? { kind: "unseen", isFailure: true, stage: first } : null;
    }
    // Here the run without the fault is the one that goes wrong.
    if (tried.fault === "slow-worker" && first.seen.crash === null && attempt.isAcknowledged) {
      const isFailure = unlikeAll !== null || first.diff.extra.some(({ isOutside }) => isOutside);
      return extent === "all" ? null : { kind: "early-job", isFailure, stage: first };
    }
    const isReordered = tried.fault === "webhook-late" || (tried.fault === null && tried.isReordered);
    if (!isReordered || first.seen.crash !== null || extent === "more") return judge(attempt);
    const isHarmful =
      unlikeAll !== null || (!attempt.isObservable && first.diff.extra.some(({ before }) => before !== null));
    return extent === "all" ? null : { kind: "wrong-order", isFailure: isHarmful, stage: first };
  }

  /** @returns compares what it has seen with the controls that have waited long, or else with the others */
  private async attempt(
    trial: OpenTrial,
    tried: Case,
    longMs: number,
    isFresh: boolean,
  ): Promise<((long: LongControls | undefined) => Attempt) | null> {
    const { requests, reads, soonMs, pair } = this;
    const { site } = this.context.runner;
    const { fault } = tried;
    const [request, second] = requests;
    const isReordered = fault === null && tried.isReordered;
    let armed: ArmedFault | undefined;
    site.calls.traceSources(isFresh);
    const answer = await trial.ask(isReordered ? second : request, (operation) => {
      if (fault !== null) armed = arm(site, operation, tried.point.at, fault);
    });
    const atOnce = fault === "slow-commit" ? await trial.look(reads) : null;
    await trial.settle(soonMs);
    // Its sender delivers a refused event again.
    for (const next of isReordered ? [request, ...(answer.isAccepted ? [] : [second])] : []) {
      await trial.ask(next);
      await trial.settle(soonMs);
    }
    armed?.disarm();
    const hit = armed?.hit ?? null;
    if (hit !== null && hit.untilUs + soonMs * 1000 > site.nowUs())
      await trial.settle((hit.untilUs - site.nowUs()) / 1000 + soonMs);
    const isRefusal = fault === "error" || fault === "deadlock";
    const hasMissed = hit === null || (isRefusal && hit.call.answer?.isError === false);
    if (fault === null ? isTurnedAway(answer) : hasMissed) return null;

    const acknowledged = isAcknowledged(answer, this.all.answers[0] as Answer);
    let first = atOnce ?? (await trial.look(reads));
    let waitedMs = soonMs;
    const isOver = (): boolean => trial.crash !== null || hasHung(answer) || atOnce !== null;
    const waitLong = async (): Promise<void> => {
      site.calls.traceSources(false);
      await trial.settle(Math.max(0, longMs - waitedMs));
      site.calls.traceSources(isFresh);
      waitedMs = Math.max(longMs, waitedMs);
    };
    const { extent, unlikeAll } = this.stageOf(first).diff;
    const isWhole = extent === "all" && unlikeAll === null;
    const isSettled = (isWhole || (extent === "none" && !acknowledged)) && !this.isUnreadable(first);
    // A job whose worker was hit may run again much later.
    const mayRunAgain =
      fault !== null &&
      (tried.point.at.isLate || this.points.some(({ at }) => at.isLate && endsProcess(fault)));
    if (!isOver() && (!isSettled || mayRunAgain)) {
      await waitLong();
      first = await trial.look(reads);
    }
    const firstWaitedMs = waitedMs;

    let retry: Observation | null = null;
    const isDone = this.stageOf(first).diff.extent === "all" && pair.identity === undefined;
    if (!isOver() && (fault === null ? !isReordered : !acknowledged && !isDone)) {
      const again = await trial.ask(request);
      await trial.settle(soonMs);
      // A lock of the first attempt may have to expire.
      if (!again.isAccepted && fault !== null && waitedMs < longMs && trial.crash === null) {
        await waitLong();
        await trial.ask(request);
        await trial.settle(soonMs);
      }
      retry = await trial.look(reads);
    }
    const calm =
      atOnce === null
        ? null
        : await trial.end().then(() => this.during(isFresh, (each) => this.readAtOnce(each)));
    return (long) => ({
      fault,
      hit: hit?.call ?? null,
      hitsProvider: hit !== null && site.roleOf(hit.call.to) === "provider",
      identity: pair.identity,
      isAcknowledged: acknowledged,
      isUnreadable: this.isUnreadable(first),
      isObservable: this.stageOf(this.all).diff.unlikeNone !== null,
      first: this.stageOf(first, firstWaitedMs < longMs ? undefined : long, { calm }),
      retry: retry && this.stageOf(retry, long, { isRetry: true }),
      waitedMs,
    });
  }

  private async readAtOnce(trial: OpenTrial): Promise<Observation> {
    await trial.ask(this.requests[0]);
    const seen = await trial.look(this.reads);
    await trial.settle(this.soonMs);
    return seen;
  }

  private isUnreadable({ reads }: Observation): boolean {
    const usual = [...this.all.reads, ...this.none.reads].filter(hasFailed);
    return reads.some((read) => hasFailed(read) && !usual.some(({ request }) => request === read.request));
  }

  /** Whether the service itself does without the rest: it does not wait for the next step, or answers with success if that fails. */
  private async isRestOptional(tried: Case): Promise<boolean> {
    if (tried.fault === null) return false;
    const from = this.points.indexOf(tried.point) + Number(FAULTS[tried.fault].hitsAnswer);
    const next = this.points.slice(from).find(({ isDurable }) => isDurable);
    if (next === undefined || next.at.isLate) return next !== undefined;
    return this.during(false, async (trial) => {
      let armed: ArmedFault | undefined;
      const answer = await trial.ask(this.requests[0], (operation) => {
        armed = arm(
          this.context.runner.site,
          operation,
          next.at,
          next.faults.includes("error") ? "error" : "lost-request",
        );
      });
      await trial.settle(this.soonMs);
      armed?.disarm();
      const { extent } = this.stageOf(await trial.look([])).diff;
      return answer.isAccepted && extent !== "all";
    });
  }

  private stageOf(
    seen: Observation,
    long?: LongControls,
    { isRetry = false, calm = null }: { isRetry?: boolean; calm?: Observation | null } = {},
  ): Stage {
    const { variation, runner } = this.context;
    const moment = isRetry ? "soon" : "late";
    const controls: Controls = {
      all: variation.outcomeOf(long?.all[moment] ?? this.all),
      none: variation.outcomeOf(long?.none.late ?? this.none),
      beside: variation.outcomeOf(long?.none[moment] ?? this.none),
    };
    const outcome = variation.outcomeOf(seen);
    const diff = diffOf(outcome, controls, {
      isProvider: (machine) => runner.site.roleOf(machine) === "provider",
      isCritical: (table) => this.settings.critical?.some((each) => isSamePair(each, table)) === true,
    });
    // A write that a calm run does not show at once is not meant to be seen at once.
    const isMeant = calm === null || readDifference(variation.outcomeOf(calm), controls.all) === null;
    return { seen, diff: isMeant ? diff : { ...diff, unlikeAll: null } };
  }

  private control(sends: boolean, longMs = 0, isFresh = false, slowCommit?: Point): Promise<Control> {
    return this.during(isFresh, async (trial) => {
      for (const request of sends ? new Set(this.requests) : []) {
        let armed: ArmedFault | undefined;
        await trial.ask(request, (operation) => {
          armed = slowCommit && arm(this.context.runner.site, operation, slowCommit.at, "slow-commit");
        });
        await trial.settle(this.soonMs);
        armed?.disarm();
      }
      if (!sends) await trial.settle(this.soonMs);
      const soon = await trial.look(this.reads);
      if (longMs === 0) return { soon, late: soon };
      await trial.settle(Math.max(0, longMs - this.soonMs));
      return { soon, late: await trial.look(this.reads) };
    });
  }

  private async during<T>(isFresh: boolean, work: (trial: OpenTrial) => Promise<T>): Promise<T> {
    const { runner, requestOf } = this.context;
    if (isFresh) runner.requireRestart();
    await runner.enter(this.pair.before.map(requestOf));
    const trial = new OpenTrial(runner);
    const result = await work(trial);
    runner.site.calls.traceSources(false);
    await trial.end();
    if (this.pair.restarts === true) runner.requireRestart();
    return result;
  }
}

/** The retry after a fault is a trial of its own. */
function countsOf(
  request: string,
  { fault, retry, identity }: Attempt,
  verdict: Verdict | null,
): FaultCount[] {
  const count = (column: TrialFault, found: Verdict | null): FaultCount => ({
    request,
    fault: column,
    held: Number(found === null),
    warned: Number(found?.isFailure === false),
    failed: Number(found?.isFailure === true),
  });
  if (fault === null) return [count(identity === "key" ? "retry" : "redelivery", verdict)];
  const isOfRetry = verdict?.stage === retry;
  return [
    count(FAULTS[fault].column, isOfRetry ? null : verdict),
    ...(retry === null ? [] : [count("retry", isOfRetry || verdict?.kind === "half-done" ? verdict : null)]),
  ];
}
