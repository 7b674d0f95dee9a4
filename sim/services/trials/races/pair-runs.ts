/**
 * Runs the orders and interleavings of one request pair. Each sequential order runs once and is shared by all
 * pairs that need it.
 */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import {
  answersOf,
  hasHung,
  inSequence,
  type Observation,
  type Order,
  quotaCallsOf,
  statusesOf,
} from "../observation.ts";
import type { Trial } from "../send-in-order.ts";
import type { TrialContext } from "../trial-context.ts";
import type { TrialPair } from "../plan-format.ts";

interface Control {
  readonly seen: Observation;
  /** Whether a second run returned the same statuses. Unset until a second run has been needed. */
  repeats?: boolean;
  /** The reruns that had the same statuses as the first run. */
  readonly reruns: Observation[];
}

/** The results of sequential orders, shared between pairs and keyed by everything that they depend on. */
export type SharedControls = Map<string, Control>;

interface Timing extends Partial<
  Pick<Trial, "settleMs" | "pauseMs" | "turnMs" | "inSecondAfter" | "followUp">
> {
  /** Whether to record the source line of each call, which is several times slower. */
  readonly hasSources?: boolean;
  /** Whether to open two connections first. Default: true if the second request starts at a time offset. */
  readonly warmsUp?: boolean;
}

export const isTimed = (order: Order): boolean => order.kind === "overlap" && typeof order.at === "number";

export const isSound = (seen: Observation): boolean =>
  seen.crash === null &&
  answersOf(seen).every(
    (answer) => (answer.status !== 429 || quotaCallsOf(answer, seen).length > 0) && !hasHung(answer),
  );

export class PairRuns {
  readonly pair: TrialPair;
  readonly requests: readonly PlanOperation[];
  /** The sequential orders run for this pair, keyed by request indexes, such as `0,1`. */
  readonly sequences = new Map<string, Observation>();
  private readonly context: TrialContext;
  private readonly shared: SharedControls;
  private readonly allReads: readonly PlanOperation[];
  /**
   * The reads sent after each run. Reads that only reflect stored state are skipped at first, since that
   * state is compared anyway.
   */
  private reads: readonly PlanOperation[];

  constructor(context: TrialContext, shared: SharedControls, pair: TrialPair) {
    this.context = context;
    this.shared = shared;
    this.pair = pair;
    this.requests = pair.requests.map(context.requestOf);
    this.allReads = pair.reads.map(context.requestOf);
    this.reads = this.allReads.filter((read) => pair.restarts === true || !context.isStoredRead(read));
  }

  get sendsAllReads(): boolean {
    return this.reads.length === this.allReads.length;
  }

  /**
   * Switches to sending all follow-up reads, and discards the sequential runs so far, which sent only some of
   * them.
   */
  sendAllReads(): void {
    this.reads = this.allReads;
    this.sequences.clear();
  }

  async observe(
    order: Order,
    { hasSources = false, warmsUp = isTimed(order), ...timing }: Timing = {},
  ): Promise<Observation> {
    const { pair, requests } = this;
    const { runner } = this.context;
    await (pair.restarts === true ? runner.enterAfterRestart(runner.before) : runner.enter(runner.before));
    runner.site.calls.traceSources(hasSources);
    const diskWrites: LiveCall[] = [];
    const stopListening = hasSources
      ? runner.site.calls.listenToDisks((call) => void diskWrites.push(call))
      : undefined;
    const seen = await runner.observe({
      requests,
      order,
      reads: order.kind === "burst" ? [] : this.reads,
      settleMs: pair.settleMs,
      warmsUpWith: warmsUp ? this.allReads[0] : undefined,
      inSecondAfter: "setup",
      isApart: pair.isPrivate !== true,
      ...timing,
    });
    stopListening?.();
    runner.site.calls.traceSources(false);
    if (pair.restarts === true) runner.requireEmptyMemory();
    return hasSources ? { ...seen, diskWrites } : seen;
  }

  async sequence(...requests: number[]): Promise<Observation> {
    const name = requests.join();
    if (!this.sequences.has(name))
      this.sequences.set(name, reordered((await this.control(requests)).seen, requests));
    return this.sequences.get(name) as Observation;
  }

  /** Runs a sequential order again to learn which values vary anyway. Returns false if a status differs. */
  async repeats(...requests: number[]): Promise<boolean> {
    const control = await this.control(requests);
    if (control.repeats === undefined) {
      const again = await this.rerun(requests, 0);
      control.repeats = again !== null;
      if (again !== null) this.context.variation.learn(reordered(control.seen, requests), again);
    }
    return control.repeats;
  }

  /** Returns the `index`th rerun of a sequential order, or null if a status differs from the first run. */
  async rerun(requests: readonly number[], index: number): Promise<Observation | null> {
    const { seen, reruns } = await this.control(requests);
    if (index >= reruns.length) {
      // Rerun in a later clock second, so that tokens that contain the time are recognized as varying between
      // runs.
      const again = await this.observe(inSequence(...requests), { inSecondAfter: "now" });
      if (statusesOf(reordered(seen, requests)) !== statusesOf(reordered(again, requests))) return null;
      reruns.push(again);
    }
    return reordered(reruns[Math.min(index, reruns.length - 1)] as Observation, requests);
  }

  /**
   * Whether both sequential orders are identical, because the same request goes to the same machine twice.
   */
  get isSymmetric(): boolean {
    return this.keyOf([0, 1]) === this.keyOf([1, 0]);
  }

  /**
   * Sends one request, then the reads twice to refill cached values, then the other request if there is no
   * background work.
   */
  async probe(request: number, deletes?: string): Promise<Observation> {
    const { context, pair, requests, allReads } = this;
    const other = pair.settleMs === 0 ? requests.slice(1 - request, 2 - request) : [];
    const seen = await context.runner.observe({
      requests,
      order: inSequence(request),
      reads: [...allReads, ...allReads, ...other],
      settleMs: pair.settleMs,
      deletes,
    });
    if (pair.restarts === true) context.runner.requireEmptyMemory();
    return { ...seen, reads: seen.reads.slice(allReads.length) };
  }

  private async control(requests: readonly number[]): Promise<Control> {
    const key = this.keyOf(requests);
    if (!this.shared.has(key))
      this.shared.set(key, { seen: await this.observe(inSequence(...requests)), reruns: [] });
    return this.shared.get(key) as Control;
  }

  private keyOf(requests: readonly number[]): string {
    const { pair, reads } = this;
    const { stateId, site } = this.context.runner;
    const machineOf = (index: number): number => (pair.isPrivate === true ? 0 : index % site.machines.length);
    const sent = requests.map((index) => [pair.requests[index], machineOf(index)]);
    return JSON.stringify([stateId, sent, reads.map(({ id }) => id), pair.settleMs, pair.restarts === true]);
  }
}

/** Reindexes a sequential run for a pair whose requests are at the given indexes. */
export function reordered(seen: Observation, requests: readonly number[]): Observation {
  const sent = seen.order.kind === "sequence" ? seen.order.requests : [];
  const answers = [0, 1].map((index) => seen.answers[sent[requests.indexOf(index)] ?? -1]);
  return { ...seen, order: inSequence(...requests), answers };
}
