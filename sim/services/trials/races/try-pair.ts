/** Tries all orders of one pair. Trials nominate a suspect, and runs from a new start confirm it: putting state back does not reach memory. */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import type { TrialPair } from "../../../engine/contract/trials.ts";
import type { TrialContext, TriedPair } from "../trial-context.ts";
import { answersOf, hasHung, inSequence, type Observation, type Order } from "../observation.ts";
import { ordersOf, profileOf } from "../orders.ts";
import { leavesOf, type Outcome, withReadsAsState } from "../outcome.ts";
import { findingOf, warningText } from "./finding.ts";
import { type Controls, isWarning, judge, LONG_SETTLE_MS, type Suspect } from "./verdict.ts";

interface Tried {
  readonly orderCount: number;
  /** The first failure, or else the first warning. */
  readonly suspect: Suspect | null;
  /** The sequential orders were refused, or did not repeat. */
  readonly isUntested?: boolean;
}

const SUSPECTS_MAX = 2;

export async function tryPair(context: TrialContext, pair: TrialPair, confirms: boolean): Promise<TriedPair> {
  const { suspect, ...counts } = await tryOrders(context, pair, confirms);
  if (suspect === null) return { ...counts, suspect };
  const warning = isWarning(suspect.verdict) ? warningText(suspect, context) : undefined;
  const cause = [...new Set(pair.requests.map((id) => context.requestOf(id).f))].sort().join();
  return { ...counts, cause, suspect: { warning, describe: () => findingOf(suspect, context) } };
}

async function tryOrders(context: TrialContext, pair: TrialPair, confirms: boolean): Promise<Tried> {
  await context.runner.enter(pair.before.map(context.requestOf));
  const tried = await new PairTrials(context, pair).run(confirms);
  if (tried !== null || pair.restarts === true)
    return tried ?? { orderCount: 0, suspect: null, isUntested: true };
  // A control has disagreed: the programs remember earlier trials, or limit the rate of requests.
  context.runner.requireRestart();
  return tryOrders(context, { ...pair, restarts: true }, confirms);
}

class PairTrials {
  private readonly context: TrialContext;
  private readonly pair: TrialPair;
  private readonly requests: readonly PlanOperation[];
  /** The sequential orders that have run, by their requests. */
  private readonly sequences = new Map<string, Observation>();
  private hasParts = false;

  constructor(context: TrialContext, pair: TrialPair) {
    this.context = context;
    this.pair = pair;
    this.requests = pair.requests.map(context.requestOf);
  }

  /** Null if the sequential orders cannot be relied on. */
  async run(confirms: boolean): Promise<Tried | null> {
    const { pair, context } = this;
    const both = [await this.sequence(0, 1), await this.sequence(1, 0)] as const;
    if (!both.every((control, first) => isSound(control) && control.answers[first]?.isAccepted)) return null;
    const [a, b] = [profileOf(both[0], 0, context.isIgnored), profileOf(both[1], 1, context.isIgnored)];
    let [orderCount, suspectCount] = [0, 0];
    let warning: Suspect | null = null;
    const orders = ordersOf(a, b, pair);
    for (const order of orders) {
      const race = await this.observe(order);
      if (!race.isAsOrdered) continue;
      orderCount++;
      if (order.kind === "delay") await this.sequence(0);
      // Most races end as one of the orders does, and need no further controls.
      if (this.judge(race, this.sequences) === null && !this.isInMemory()) continue;
      if (!this.hasParts && !(await this.runParts())) return null;
      const suspect = this.judge(race, this.sequences);
      if (suspect === null) continue;
      if (isWarning(suspect.verdict)) warning ??= suspect;
      else if (!confirms) return { orderCount, suspect };
      else if (suspectCount++ < SUSPECTS_MAX) {
        const confirmed = await this.confirm(race);
        if (confirmed !== null && !isWarning(confirmed.verdict)) return { orderCount, suspect: confirmed };
      }
    }
    return {
      orderCount,
      suspect: warning,
      ...(orderCount === 0 && orders.length > 0 && { isUntested: true }),
    };
  }

  private async observe(
    order: Order,
    settleMs = this.pair.settleMs,
    warmsUp = isTimed(order),
  ): Promise<Observation> {
    const { context, pair, requests } = this;
    const reads = order.kind === "burst" ? [] : pair.reads.map(context.requestOf);
    const seen = await context.runner.observe({
      requests,
      order,
      reads,
      settleMs,
      warmsUp,
      isApart: pair.isPrivate !== true,
    });
    if (pair.restarts === true) context.runner.requireRestart();
    return seen;
  }

  private async sequence(...requests: number[]): Promise<Observation> {
    const name = requests.join();
    if (!this.sequences.has(name)) this.sequences.set(name, await this.observe(inSequence(...requests)));
    return this.sequences.get(name) as Observation;
  }

  /** Runs each request alone, and everything twice, to learn what differs anyway. False if a status differs. */
  private async runParts(): Promise<boolean> {
    // Tokens hold the time in seconds.
    await this.context.runner.idle(1000);
    for (const requests of [[0, 1], [1, 0], [0], [1], []]) {
      const first = await this.sequence(...requests);
      if (requests.length === 1 && this.pair.restarts === true) continue;
      const second = await this.observe(first.order);
      if (statusesOf(first) !== statusesOf(second)) return false;
      this.context.variation.learn(first, second);
    }
    return (this.hasParts = true);
  }

  /** The race and its sequential orders, each from a new start. */
  private async confirm(nominated: Observation): Promise<Suspect | null> {
    const { order } = nominated;
    // During the long wait, periodic jobs write to other tables.
    const tables = new Set(
      [nominated, ...this.sequences.values()].flatMap(({ effects }) => effects.map(({ table }) => table)),
    );
    const { runner, variation } = this.context;
    const { traceSources } = runner.site.calls;
    const fresh = async (each: Order, hasSources = false): Promise<Observation> => {
      runner.requireRestart();
      await runner.enter(this.pair.before.map(this.context.requestOf));
      traceSources(hasSources);
      const seen = await this.observe(each, Math.max(LONG_SETTLE_MS, this.pair.settleMs), isTimed(order));
      traceSources(false);
      return { ...seen, effects: seen.effects.filter(({ table }) => tables.has(table)) };
    };
    const race = await fresh(order, true);
    const sequences = new Map(this.sequences);
    const needed =
      order.kind === "burst"
        ? []
        : order.kind === "delay"
          ? [[0]]
          : [
              [0, 1],
              [1, 0],
            ];
    for (const requests of needed) {
      const control = await fresh(inSequence(...requests));
      if (!isSound(control)) return null;
      if (requests[0] === 0) variation.learn(control, await fresh(control.order));
      sequences.set(requests.join(), control);
    }
    return race.isAsOrdered ? this.judge(race, sequences) : null;
  }

  private isInMemory(): boolean {
    const { pair, context, sequences } = this;
    return (
      pair.restarts === true &&
      [...sequences.values()].every((each) => context.variation.stateIn(each).length === 0)
    );
  }

  private judge(observation: Observation, sequences: ReadonlyMap<string, Observation>): Suspect | null {
    const { variation } = this.context;
    const untouched = this.hasParts ? variation.outcomeOf(sequences.get("") as Observation) : null;
    const outcomeOf = (seen: Observation | undefined): Outcome => {
      const outcome = variation.outcomeOf(seen as Observation);
      return untouched !== null && this.isInMemory() ? withReadsAsState(outcome, untouched) : outcome;
    };
    const named = (...names: string[]): Outcome[] => names.map((name) => outcomeOf(sequences.get(name)));
    const controls: Controls = {
      orders: observation.order.kind === "delay" ? named("0") : named("0,1", "1,0"),
      parts: untouched && { alone: named("0", "1"), untouched },
      privateTexts: this.pair.isPrivate === true ? this.textsByUser() : null,
    };
    const race = outcomeOf(observation);
    const verdict = judge(race, controls);
    return verdict && { verdict, race, controls };
  }

  private textsByUser(): Map<number, Set<unknown>> {
    const { runner, requestOf } = this.context;
    const sent = [...runner.setup, ...this.pair.before.map(requestOf), ...this.requests];
    const textsOf = (user: number): unknown[] =>
      sent
        .filter((request) => (request.user ?? 1) === user)
        .flatMap((request) => leavesOf([request.input, runner.accountOf(request)]).map(([, value]) => value));
    return new Map([1, 2].map((user) => [user, new Set(textsOf(user))]));
  }
}

const isTimed = (order: Order): boolean => order.kind === "overlap" && typeof order.at === "number";

const statusesOf = (seen: Observation): string =>
  [...answersOf(seen), ...seen.reads].map(({ status }) => status).join();

const isSound = (seen: Observation): boolean =>
  seen.crash === null && answersOf(seen).every((answer) => answer.status !== 429 && !hasHung(answer));
