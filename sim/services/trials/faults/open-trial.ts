/**
 * One test (a trial) that the caller drives step by step, by sending, waiting and observing. Its changes are
 * then undone.
 */
import type { Data } from "../../../engine/contract/history.ts";
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import { isEdge, type LiveCall } from "../../calls/live-call.ts";
import { type Effect, netOf } from "../../stores/effect.ts";
import { referencesIn } from "../../workloads/request-source.ts";
import type { InFlight } from "../requester.ts";
import type { TrialRunner } from "../trial-runner.ts";
import { type TrialResponse, hasHung, inSequence, type Observation } from "../observation.ts";
import { arm } from "./arm.ts";
import { type Fault, isOfJournal, isWrite, writesTo } from "./points.ts";
import type { CallPoint } from "../plan-format.ts";

/**
 * The id by which a read refers to the latest accepted request, so that it can fetch the resource that the
 * request created.
 */
export const LATEST = "trial";

/**
 * Rewrites a read's input to refer to the resource that the tested request creates, instead of the one that
 * request `id` created.
 */
export const aimedAtLatest = ({ input }: PlanOperation, id: string): Data =>
  JSON.parse(JSON.stringify(input).replaceAll(`{{${id}/`, `{{${LATEST}/`)) as Data;

const STEP_MS = 10;

export class OpenTrial {
  readonly fromUs: number;
  private readonly runner: TrialRunner;
  private readonly endingCount: number;
  private readonly answers: TrialResponse[] = [];
  private effects: Effect[] = [];
  private readonly effectsOfReads: Effect[] = [];
  private readonly diskCalls: LiveCall[] = [];
  private readonly operations = new Set<string>();
  private readonly stopListening: () => void;
  private hasEnded = false;

  /** Call `runner.enter` first, to bring the system to the state in which the run begins. */
  constructor(runner: TrialRunner) {
    this.runner = runner;
    runner.isFresh = false;
    this.fromUs = runner.site.nowUs();
    this.endingCount = runner.site.endings().length;
    runner.requester.outputs.delete(LATEST);
    this.stopListening = runner.site.calls.listenToDisks((call) => {
      const isOwn = this.operations.has(call.activity) && runner.site.roleOf(call.from) === "program";
      if (isOwn && !isOfJournal(call)) this.diskCalls.push(call);
    });
  }

  /**
   * Sends a request and waits for its work to finish. @param aim a fault to inject, and the call to inject it
   * at
   */
  async perform(
    request: PlanOperation,
    settleMs: number,
    aim?: { readonly at: CallPoint; readonly fault: Fault },
  ): Promise<TrialResponse> {
    const open = this.send(request);
    const armed = aim && arm(this.runner.site, open.operation, aim.at, aim.fault);
    const answer = await this.answerTo(open);
    await this.settle(settleMs);
    armed?.disarm();
    return answer;
  }

  send(request: PlanOperation): InFlight {
    const open = this.runner.requester.send(request, this.answers.length === 0 ? "A" : "B", 0);
    this.operations.add(open.operation);
    return open;
  }

  async answerTo(open: InFlight): Promise<TrialResponse> {
    const { requester } = this.runner;
    const answer = await requester.answerTo(open);
    if (answer.isAccepted) requester.outputs.set(LATEST, answer.output);
    this.answers.push(answer);
    return answer;
  }

  /**
   * Sends a request, and pauses at each write to take a snapshot of the stored state.
   *
   * @param ms how long to keep watching after the response
   */
  async stepThrough(request: PlanOperation, ms: number): Promise<Observation[]> {
    const { site, requester } = this.runner;
    const steps: Observation[] = [];
    let hasMoved = false;
    const stop = site.calls.listen((call, isAnswer, message) => {
      const isStep = site.roleOf(call.to) === "provider" || (isAnswer && (isWrite(call) || isEdge(call)));
      if (site.roleOf(call.from) !== "program" || !isStep) return;
      message?.holdUntil(site.nowUs() + 3 * STEP_MS * 1000);
      hasMoved = true;
    });
    const open = requester.send(request, "A", 0);
    while (site.nowUs() < (open.sent.ended?.atUs ?? Infinity) + ms * 1000) {
      await site.driver.wait(STEP_MS);
      if (!hasMoved) continue;
      hasMoved = false;
      const effects = await this.runner.effects.take();
      this.effects = [...this.effects, ...effects];
      if (effects.length > 0) steps.push(await this.look([]));
    }
    stop();
    const answer = await requester.answerTo(open);
    this.answers.push(answer);
    return steps.map((step) => ({ ...step, answers: [answer] }));
  }

  /** Waits for the requests' backend calls to end, then for `ms`, and then until the service is listening. */
  async settle(ms: number): Promise<void> {
    const { site, requester } = this.runner;
    const operations = this.answers.map(({ operation }) => operation);
    await requester.untilQuiet(operations, this.fromUs);
    await site.driver.wait(ms);
    if (!site.isListening()) await this.runner.untilUp(() => this.crash !== null);
  }

  /** Restarts the programs, which clears their memory but keeps stored data. */
  async restartPrograms(settleMs: number): Promise<void> {
    await this.runner.effects.restartPrograms();
    await this.settle(settleMs);
  }

  get crash(): string | null {
    return this.runner.crashSince(this.endingCount);
  }

  /**
   * False if the read refers to a newly created resource, but no request was accepted, so its id is unknown.
   */
  canSend({ input }: PlanOperation): boolean {
    return this.runner.requester.outputs.has(LATEST) || !referencesIn(input).includes(LATEST);
  }

  /** Sends the reads, and returns the responses, calls and stored changes since this object was created. */
  async look(reads: readonly PlanOperation[]): Promise<Observation> {
    const { runner, answers, crash } = this;
    const calls = runner.requester.callsSince(this.fromUs);
    for (const call of this.diskCalls)
      calls.splice(calls.findLastIndex(({ sentAt }) => sentAt.order < call.sentAt.order) + 1, 0, call);
    this.effects = netOf([...this.effects, ...(await runner.effects.take())]);
    const shown: TrialResponse[] = [];
    for (const read of crash === null ? reads.filter((each) => this.canSend(each)) : []) {
      shown.push(await runner.requester.ask(read, "reader"));
      if (shown.some(hasHung)) break;
    }
    const [effects, meanwhile] = [this.effects, await runner.effects.take()];
    this.effects = [...effects, ...meanwhile.filter((effect) => !this.isOfReads(effect))];
    this.effectsOfReads.push(...meanwhile.filter((effect) => this.isOfReads(effect)));
    const order = inSequence(...answers.keys());
    return runner.asAtFirst({
      order,
      answers: [...answers],
      effects,
      reads: shown,
      calls,
      crash,
      isAsOrdered: true,
    });
  }

  /**
   * Whether the reads caused this effect, such as a view count, rather than a worker that finished while they
   * ran.
   */
  private isOfReads({ machine, table }: Effect): boolean {
    const { site, requester } = this.runner;
    const isOfRead = (call: LiveCall): boolean =>
      call.activity.startsWith("reader") &&
      (call.request.protocol === "redis" ? isWrite(call) : writesTo(call.request, table));
    const calls = requester.callsSince(this.fromUs).filter(({ to }) => site.services.get(to) === machine);
    return site.roleOf(machine) === "program" || calls.some(isOfRead);
  }

  async end(): Promise<void> {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.stopListening();
    const { runner } = this;
    const effects = [...this.effects, ...this.effectsOfReads, ...(await runner.effects.take())];
    const { site } = runner;
    // Find the programs that crashed during this test. If they are all back up, the system needs no full
    // restart.
    const ended = site.endings().slice(this.endingCount);
    const isBack =
      ended.every(({ machine }) => site.isUp(machine)) && (ended.length === 0 || site.isListening());
    if (!isBack || this.answers.some(hasHung) || !(await runner.effects.undo(effects)))
      runner.requireRestart();
  }
}

/** Lets `work` send requests and observe them, and then undoes their effects. Call `runner.enter` first. */
export async function inTrial<T>(runner: TrialRunner, work: (trial: OpenTrial) => Promise<T>): Promise<T> {
  const trial = new OpenTrial(runner);
  const result = await work(trial);
  runner.site.calls.traceSources(false);
  await trial.end();
  return result;
}
