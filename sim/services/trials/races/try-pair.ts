/** Tries all orders of one pair. Trials nominate a suspect, and runs from a new start confirm it: putting state back does not reach memory. */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import type { TrialPair } from "../../../engine/contract/trials.ts";
import type { TrialContext, TrialFinding, TriedPair } from "../trial-context.ts";
import { answersOf, hasHung, inSequence, type Observation, type Order } from "../observation.ts";
import { ordersOf, profileOf } from "../orders.ts";
import { leavesOf, type Outcome, withReadsAsState } from "../outcome.ts";
import type { Controls } from "./controls.ts";
import { differencesOf, placeOf, placesIn } from "./differences.ts";
import { ExpiringKeys } from "./expiring-keys.ts";
import { findingOf, unconfirmedText, warningCauseOf, warningText } from "./finding.ts";
import type { Trial } from "../trial-runner.ts";
import { isWarning, judge, LONG_SETTLE_MS, type Suspect } from "./verdict.ts";

interface Tried extends Pick<TriedPair, "orderCount" | "isUntested" | "isUnconfirmed" | "hasHealed"> {
  /** The failures; or else a suspect that was not confirmed; or else the first warning. */
  readonly suspects: readonly Suspect[];
}

/** How often a pair runs from boot for one rule. */
const SUSPECTS_MAX = 2;
/** The name of the order that runs within one second of the clock, and the longest pause between its requests. */
const IN_ONE_SECOND = "in one second";
const SHORT_PAUSE_MS = 400;

export async function tryPair(context: TrialContext, pair: TrialPair, confirms: boolean): Promise<TriedPair> {
  const { suspects, ...counts } = await tryOrders(context, pair, confirms);
  const [first, ...others] = suspects;
  if (first === undefined) return { ...counts, suspect: null };
  const cause = [...new Set(pair.requests.map((id) => context.requestOf(id).f))].sort().join();
  const reported = (warning?: string): TriedPair => ({
    ...counts,
    cause,
    suspect: { warning, describe: () => findingOf(first, context) },
  });
  if (counts.isUnconfirmed === true) return reported(unconfirmedText(first, context));
  if (isWarning(first.verdict))
    return { ...reported(warningText(first, context)), warningCause: warningCauseOf(first, context) };
  if (!confirms) return { ...reported(), suspicion: unconfirmedText(first, context) };
  const describe = (other: Suspect): TrialFinding => {
    const { evidence: _evidence, ...finding } = findingOf(other, context);
    return { ...finding, cause: `${cause}: ${damagedBy(other)?.trim()}` };
  };
  return { ...reported(), others: () => others.map(describe) };
}

/** The place of the stored state that a verdict blames. */
function damagedBy({ verdict }: Suspect): string | null {
  if (verdict.kind === "duplicate-value")
    return placeOf({ table: verdict.table ?? "", field: verdict.field });
  return "difference" in verdict && !("read" in verdict) ? placeOf(verdict.difference) : null;
}

async function tryOrders(context: TrialContext, pair: TrialPair, confirms: boolean): Promise<Tried> {
  await context.runner.enter(pair.before.map(context.requestOf));
  const tried = await new PairTrials(context, pair).run(confirms);
  if (tried !== null || pair.restarts === true)
    return tried ?? { orderCount: 0, suspects: [], isUntested: true };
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
  private readonly keys: ExpiringKeys;
  private readonly failures: Suspect[] = [];
  /** All that the failures have damaged. */
  private readonly blamed = new Set<string>();

  constructor(context: TrialContext, pair: TrialPair) {
    this.context = context;
    this.pair = pair;
    this.requests = pair.requests.map(context.requestOf);
    this.keys = new ExpiringKeys(context.variation, (request, deleted) => this.probe(request, deleted));
  }

  /** Null if the sequential orders cannot be relied on. */
  async run(confirms: boolean): Promise<Tried | null> {
    const { pair, context } = this;
    const both = [await this.sequence(0, 1), await this.sequence(1, 0)] as const;
    if (!both.every((control, first) => isSound(control) && control.answers[first]?.isAccepted)) return null;
    const [a, b] = [profileOf(both[0], 0, context.isIgnored), profileOf(both[1], 1, context.isIgnored)];
    const { failures } = this;
    const tried: Suspect[] = [];
    let [orderCount, hasHealed] = [0, false];
    let [warning, unconfirmed]: (Suspect | undefined)[] = [];
    const orders = ordersOf(a, b, pair);
    for (const order of orders) {
      if (failures.length > 0 && !this.mayShowAnother(order)) break;
      const race = await this.observe(order);
      if (!race.isAsOrdered) continue;
      orderCount++;
      if (order.kind === "delay") await this.sequence(0);
      if (order.kind === "overlap") await this.keys.classify(race, both);
      // Most races end as one of the orders does, and need no further controls.
      if (this.judge(race, this.sequences) === null && !this.isInMemory()) continue;
      if (!this.hasParts && !(await this.runParts())) return null;
      const suspect = await this.judgeFully(race, this.sequences);
      if (suspect !== null && isWarning(suspect.verdict)) warning ??= suspect;
      if (suspect === null || !this.isNewFailure(suspect)) continue;
      if (!confirms) return { orderCount, suspects: [suspect] };
      if (tried.filter(({ verdict }) => verdict.kind === suspect.verdict.kind).length >= SUSPECTS_MAX)
        continue;
      const confirmed = await this.confirm(race);
      if (confirmed !== "not repeated" && confirmed !== null && this.isNewFailure(confirmed)) {
        this.blame(confirmed);
        continue;
      }
      tried.push(suspect);
      if (failures.length > 0) continue;
      if (confirmed !== "not repeated" && (await this.showsAtFirst(suspect))) hasHealed = true;
      else unconfirmed ??= suspect;
    }
    if (failures.length > 0) return { orderCount, suspects: failures };
    if (unconfirmed !== undefined) return { orderCount, suspects: [unconfirmed], isUnconfirmed: true };
    return {
      orderCount,
      suspects: warning === undefined ? [] : [warning],
      ...(hasHealed && { hasHealed }),
      ...(orderCount === 0 && orders.length > 0 && { isUntested: true }),
    };
  }

  /** After a failure, other orders are worth trying while the requests change something that it has left intact. */
  private mayShowAnother(order: Order): boolean {
    const changed = this.failures.flatMap(({ controls }) => controls.orders.flatMap(placesIn));
    return order.kind === "overlap" && changed.some((place) => !this.blamed.has(place));
  }

  /** A further failure damages a place that the earlier ones have left intact, so it rests on another read. */
  private isNewFailure(suspect: Suspect | null): boolean {
    if (suspect === null || isWarning(suspect.verdict)) return false;
    if (this.failures.length === 0) return true;
    const place = damagedBy(suspect);
    // One check is passed twice, whatever follows from that.
    const isSameCheck = suspect.controls.orders.every(({ observation }) =>
      answersOf(observation).some(({ isAccepted }) => !isAccepted),
    );
    return place !== null && !this.blamed.has(place) && !isSameCheck;
  }

  private blame(failure: Suspect): void {
    this.failures.push(failure);
    const places = differencesOf(failure.race, failure.controls.orders).map(placeOf);
    for (const place of [...places, damagedBy(failure) ?? ""]) this.blamed.add(place);
  }

  /** The first round of reads refills cached values. The other request asks too, if it leaves no work behind. */
  private async probe(request: number, deletes?: string): Promise<Observation> {
    const { context, pair, requests } = this;
    const reads = pair.reads.map(context.requestOf);
    const asking = [
      ...reads,
      ...reads,
      ...(pair.settleMs === 0 ? requests.slice(1 - request, 2 - request) : []),
    ];
    const order = inSequence(request);
    const seen = await context.runner.observe({
      requests,
      order,
      reads: asking,
      settleMs: pair.settleMs,
      deletes,
    });
    if (pair.restarts === true) context.runner.requireRestart();
    return { ...seen, reads: seen.reads.slice(reads.length) };
  }

  /** Whether a run from boot shows a suspect before the long wait. If so, the wait has healed it. */
  private async showsAtFirst({ race, verdict }: Suspect): Promise<boolean> {
    // That is what cached values with a short TTL do.
    if ("read" in verdict) return true;
    this.context.runner.requireRestart();
    const seen = await this.observe(race.observation.order);
    return seen.isAsOrdered && this.isNewFailure(this.judge(seen, this.sequences));
  }

  private async observe(
    order: Order,
    timing: Partial<Pick<Trial, "settleMs" | "warmsUp" | "pauseMs" | "inSecondAfter">> = {},
  ): Promise<Observation> {
    const { context, pair, requests } = this;
    const reads = order.kind === "burst" ? [] : pair.reads.map(context.requestOf);
    const seen = await context.runner.observe({
      requests,
      order,
      reads,
      settleMs: pair.settleMs,
      warmsUp: isTimed(order),
      inSecondAfter: "setup",
      isApart: pair.isPrivate !== true,
      ...timing,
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
  private async confirm(nominated: Observation): Promise<Suspect | "not repeated" | null> {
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
      const settleMs = Math.max(LONG_SETTLE_MS, this.pair.settleMs);
      const seen = await this.observe(each, { settleMs, warmsUp: isTimed(order) });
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
      if (!isSound(control)) return "not repeated";
      if (requests[0] === 0) variation.learn(control, await fresh(control.order));
      sequences.set(requests.join(), control);
    }
    return race.isAsOrdered ? this.judgeFully(race, sequences) : "not repeated";
  }

  /** Two values may differ in the orders only because the clock has moved on between their requests. */
  private async judgeFully(race: Observation, sequences: Map<string, Observation>): Promise<Suspect | null> {
    const suspect = this.judge(race, sequences);
    if (suspect?.verdict.kind !== "duplicate-value" || sequences.has(IN_ONE_SECOND)) return suspect;
    const pauseMs = Math.min(SHORT_PAUSE_MS, this.pair.settleMs);
    sequences.set(IN_ONE_SECOND, await this.observe(inSequence(0, 1), { pauseMs, inSecondAfter: "now" }));
    return this.judge(race, sequences);
  }

  private isInMemory(view = (seen: Observation) => seen): boolean {
    const { pair, context, sequences } = this;
    return (
      pair.restarts === true &&
      [...sequences.values()].every((each) => context.variation.stateIn(view(each)).length === 0)
    );
  }

  /** What fails without the keys that expire comes first: a session that is back after a logout is a stale read. */
  private judge(observation: Observation, sequences: ReadonlyMap<string, Observation>): Suspect | null {
    const plain = this.judgeAs((seen) => seen, observation, sequences);
    if (!this.keys.hasState || (this.isNewFailure(plain) && plain?.verdict.kind !== "wrong-read"))
      return plain;
    const keyed = this.judgeAs((seen) => this.keys.applyTo(seen), observation, sequences);
    return keyed !== null && !isWarning(keyed.verdict) ? keyed : (plain ?? keyed);
  }

  private judgeAs(
    view: (seen: Observation) => Observation,
    observation: Observation,
    sequences: ReadonlyMap<string, Observation>,
  ): Suspect | null {
    const { variation } = this.context;
    const untouched = this.hasParts ? variation.outcomeOf(view(sequences.get("") as Observation)) : null;
    const outcomeOf = (seen: Observation | undefined): Outcome => {
      const outcome = variation.outcomeOf(view(seen as Observation));
      return untouched !== null && this.isInMemory(view) ? withReadsAsState(outcome, untouched) : outcome;
    };
    const named = (...names: string[]): Outcome[] => names.map((name) => outcomeOf(sequences.get(name)));
    const texts = this.textsByUser();
    const controls: Controls = {
      orders: observation.order.kind === "delay" ? named("0") : named("0,1", "1,0"),
      ...(sequences.has(IN_ONE_SECOND) && { inOneSecond: outcomeOf(sequences.get(IN_ONE_SECOND)) }),
      parts: untouched && { alone: named("0", "1"), untouched },
      privateTexts: this.pair.isPrivate === true ? texts : null,
      sentValues: new Set([...texts.values()].flatMap((each) => [...each])),
      blamed: this.blamed,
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
