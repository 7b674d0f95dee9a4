/** What a request leaves besides stored state: something in memory, cached values, and work that follows its answer. */
import type { PlanOperation } from "../../engine/contract/plan.ts";
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import { pushTo } from "../../engine/kernel/collections.ts";
import { isReplayed } from "../workloads/request-source.ts";
import {
  type TrialResponse,
  holdKindOf,
  inSequence,
  type Observation,
  sentCallsIn,
  statusesOf,
} from "./observation.ts";
import { profileOf } from "./orders.ts";
import { textOf, Variation } from "./outcome.ts";
import { alone } from "./send-in-order.ts";
import { lastingIn } from "./settings.ts";
import type { Surveyed } from "./surveyed.ts";
import { SETUP_AGE_MS, type TrialRunner } from "./trial-runner.ts";

/** Such as the values by which a job marks a row as done. */
const isStatus = (value: unknown): boolean =>
  value === null ||
  typeof value === "boolean" ||
  (typeof value === "string" && /^(?:[a-z_]+|[A-Z_]+)$/.test(value));

/** Work that follows an answer is looked for after these times. */
const LONGEST_MS = 6000;
const LATE_WORK_MS = [200, 1500, LONGEST_MS];

/** The oldest setup that a trial begins with, and the longest trial of a search. */
const KEPT_SETUP_MS = SETUP_AGE_MS + 120_000;

export class AfterEffects {
  /** Those that it has learned of. */
  readonly operations: Surveyed[] = [];
  /** By provider route, the writes after whose response the service has called it. */
  readonly lateCallers = new Map<string, Surveyed[]>();
  readonly runner: TrialRunner;
  private readonly isIgnored: (table: string) => boolean;
  private readonly variation = new Variation(() => true);
  /** What each read shows after the setup. */
  private readonly untouched = new Map<PlanOperation, Observation>();
  /** The operations that have shown cached values, or something from memory. */
  private readonly cachedReads = new Set<string>();

  constructor(runner: TrialRunner, isIgnored: (table: string) => boolean) {
    this.runner = runner;
    this.isIgnored = isIgnored;
  }

  /** The reads that make the same calls each time, and have followed each change of the stores. */
  get storedReads(): string[] {
    const reads = this.operations.filter(({ isRead, before }) => isRead && before.every(isReplayed));
    return [...new Set(reads.map(({ request }) => request.f))].filter((f) => !this.cachedReads.has(f));
  }

  /** Restarts only the programs, a while after the setup. True if each request then does what it did before. */
  async keepsSetup(): Promise<boolean> {
    const { runner } = this;
    await this.enter([]);
    await runner.idle(KEPT_SETUP_MS);
    let isKept = await runner.restartPrograms();
    const direct = this.operations.filter(({ before }) => before.length === 0);
    const reads = direct.flatMap(({ isRead, request }) => (isRead ? request : []));
    for (const read of reads) isKept &&= this.showsUntouched(read, await this.observe([], [read]));
    for (const { isRead, request, seen } of direct) {
      if (isRead || !isKept) continue;
      const again = await runner.observe(alone(request));
      isKept = statusesOf(again) === statusesOf(seen) && again.effects.length === seen.effects.length;
    }
    const last = this.operations.findLast(({ before }) => before.some(isReplayed));
    if (isKept && last !== undefined) {
      const { answer } = await runner.replay(last.before, last.request, 0);
      isKept = runner.isAtCheckpoint && answer?.isAccepted === true;
    }
    runner.requireRestart();
    return isKept;
  }

  /**
   * Sends an accepted request again, and adds its operation with what that shows.
   *
   * @param reads those that may show what it changes. For a read, itself
   * @returns false, and adds nothing, if a client makes it of several requests
   */
  async learn(first: Surveyed, reads: readonly PlanOperation[]): Promise<boolean> {
    const { request, before, isRead } = first;
    const hasOtherState =
      !isRead && (before.length > 0 || first.source.session !== undefined) && reads.length > 0;
    const atFirst = hasOtherState ? await this.observe([], reads) : undefined;
    // The reads of a recording have not been sent in this state before.
    if (atFirst && first.source.checkpointsOf)
      this.variation.learn(atFirst, await this.observe([], reads, 1000));
    const again = await this.observe([request], isRead ? [] : reads, isRead ? 0 : LONGEST_MS);
    if (sentCallsIn(again).length !== 1) return false;
    const isRemembered = !isRead && (await this.isKeptInMemory(again, reads, atFirst));
    await (isRead ? this.addRead(first, reads) : this.addWrite({ ...first, isRemembered }, again));
    return true;
  }

  private async addRead(first: Surveyed, reads: readonly PlanOperation[]): Promise<void> {
    const { request } = first;
    // Undoing a trial removes cached values from a store, so only the second of two reads in one trial finds them.
    const { reads: twice, ...rest } = await this.observe([], [...reads, ...reads]);
    const one = { ...rest, reads: twice.slice(0, 1) };
    this.variation.learn(one, { ...rest, reads: twice.slice(1) });
    this.untouched.set(request, one);
    const kinds = [first.answer, ...twice].map((answer) => this.callsOf(answer));
    if (new Set(kinds).size > 1 || kinds[0] === "") this.cachedReads.add(request.f);
    this.operations.push(first);
  }

  /** @param again the request with these reads @param atFirst the reads without it, unless the state is that of the setup */
  private async isKeptInMemory(
    again: Observation,
    reads: readonly PlanOperation[],
    atFirst: Observation | undefined,
  ): Promise<boolean> {
    let isRemembered = again.answers[0]?.isAccepted !== true && again.answers[0]?.status !== 429;
    for (const [at, read] of reads.entries()) {
      const only = (each: Observation): Observation => ({ ...each, reads: each.reads.slice(at, at + 1) });
      const usual = atFirst && only(atFirst);
      // Memory shows in a read that the request has changed, and that undoing it does not change back.
      if (this.showsUntouched(read, { ...only(again), effects: [] }, usual)) continue;
      if (this.showsUntouched(read, await this.observe([], [read]), usual)) continue;
      isRemembered = true;
      this.cachedReads.add(read.f);
    }
    if (isRemembered) this.runner.requireEmptyMemory();
    return isRemembered;
  }

  private async addWrite(operation: Surveyed, again: Observation): Promise<void> {
    const { request, seen } = operation;
    const countOf = ({ effects }: Observation): number =>
      effects.filter(({ table }) => !this.isIgnored(table)).length;
    const tablesOf = ({ effects }: Observation): string =>
      JSON.stringify(
        lastingIn(effects, this.isIgnored)
          .map(({ table, count, row }) => JSON.stringify([table, count, Object.values(row).filter(isStatus)]))
          .sort(),
      );
    let settleMs = 0;
    this.operations.push(operation);
    const isAtOnce = countOf(again) === 0 || tablesOf(seen) === tablesOf(again);
    // `again` may have the late work of the first attempt beside its own.
    const whole = isAtOnce ? seen : await this.observe([request], [], LONGEST_MS);
    for (let last = seen; tablesOf(last) !== tablesOf(whole) && settleMs < LONGEST_MS;) {
      // What the shorter wait has missed is taken and undone first.
      if (settleMs > 0) await this.observe([], [], LONGEST_MS - settleMs);
      settleMs = LATE_WORK_MS.find((ms) => ms > settleMs) as number;
      last = settleMs === LONGEST_MS ? whole : await this.observe([request], [], settleMs);
    }
    const atProviders = ({ effects }: Observation): string[] =>
      effects.flatMap(({ machine, table }) => (this.runner.site.roleOf(machine) === "provider" ? table : []));
    for (const table of new Set([again, whole].flatMap(atProviders)))
      if (!this.isIgnored(table) && !atProviders(seen).includes(table))
        pushTo(this.lateCallers, table, operation);
    // Late work belongs to the request too.
    if (settleMs > 0)
      Object.assign(operation, {
        settleMs: 2 * settleMs,
        writes: profileOf(whole, 0, this.isIgnored).writes,
      });
    this.runner.setupSettleMs = Math.max(this.runner.setupSettleMs, operation.settleMs);
    const { recording } = this.runner;
    if (recording === undefined) return;
    for (const f of operation.source.session?.repeatsOf(request.f) ?? []) {
      if (operation.isRemembered) recording.remembered.push(f);
      if (settleMs > (recording.settleMs[f] ?? 0)) recording.settleMs[f] = settleMs;
    }
  }

  private showsUntouched(read: PlanOperation, seen: Observation, usual = this.untouched.get(read)): boolean {
    const shown = (each: Observation): string =>
      this.variation
        .outcomeOf({ ...each, answers: [] })
        .reads.map(textOf)
        .join();
    return usual !== undefined && shown(seen) === shown(usual);
  }

  /** The kinds of the calls that programs have made for a request. */
  private callsOf({ operation }: TrialResponse): string {
    const calls = this.runner.site.calls.all.filter(
      ({ activity, from, request }) =>
        activity === operation && from !== CLIENTS && request.isHousekeeping !== true,
    );
    return calls
      .flatMap((call) => holdKindOf(call) ?? [])
      .sort()
      .join();
  }

  enter(before: readonly PlanOperation[]): Promise<void> {
    const added = this.runner.before.filter((request) => !isReplayed(request));
    if (this.isRemembered(added) && this.runner.before !== before) this.runner.requireEmptyMemory();
    return this.runner.enter(before);
  }

  private isRemembered(requests: readonly (PlanOperation | undefined)[]): boolean {
    return requests.some((request) =>
      this.operations.some(
        (each) =>
          each.isRemembered &&
          request !== undefined &&
          [request.f, each.source.repeats?.get(request.f)?.first].includes(each.request.f),
      ),
    );
  }

  async observe(
    requests: readonly PlanOperation[],
    reads: readonly PlanOperation[] = [],
    settleMs = 0,
    endsAtRefusal = false,
  ) {
    const trial = { requests, order: inSequence(...requests.keys()), reads, settleMs, endsAtRefusal };
    const seen = await this.runner.observe(trial);
    if (
      this.isRemembered(
        seen.answers.map((answer) => (answer?.isAccepted === true ? answer.request : undefined)),
      )
    )
      this.runner.requireEmptyMemory();
    return seen;
  }
}
