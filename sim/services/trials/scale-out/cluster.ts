/**
 * Runs a system with either one instance or all instances of each program, and sends it one request at a
 * time.
 */
import type { FileCoverage } from "../../../engine/contract/code-coverage.ts";
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import type { Effect } from "../../stores/effect.ts";
import { isReplayed, LOAD_STATE } from "../../workloads/request-source.ts";
import type { TrialResponse } from "../observation.ts";
import type { Site, Size } from "../site.ts";
import type { TrialRunner } from "../trial-runner.ts";

export interface InstanceReply extends TrialResponse {
  /** The machine that received the request. */
  readonly instance: string;
  readonly effects: readonly Effect[];
  /** The source lines that ran during the request, by file. Filled only inside `traced`. */
  readonly lines: ReadonlyMap<string, ReadonlySet<number>>;
}

/** Time for messages between instances and pushes to clients to arrive. */
const SPREAD_MS = 200;

export class Cluster {
  readonly runner: TrialRunner;
  readonly site: Site;
  /** When the latest system start began. */
  startedUs = 0;
  /** Whether one instance or all are running. Null before the first `begin`. */
  size: Size | null = null;
  /** The connected clients that listen for pushes, by operation name. */
  readonly listeners = new Map<string, InstanceReply>();
  private isTraced = false;
  private effects: Effect[] = [];

  constructor(runner: TrialRunner) {
    this.runner = runner;
    this.site = runner.site;
  }

  /**
   * Prepares a state. Extra instances start after the setup and recorded requests, so they see that data and
   * do not race to migrate.
   *
   * @param atUs when to start, if a restart is needed
   * @throws NotReadyError
   */
  async begin(size: Size, before: readonly PlanOperation[], atUs?: number): Promise<void> {
    const { runner, site } = this;
    const checkpoint = before.filter((_, at) => before.slice(0, at + 1).every(isReplayed));
    if (this.size !== null && runner.changesMemory(checkpoint)) runner.requireRestart();
    if (!runner.willRestart) await this.undo();
    if (runner.willRestart || (this.size !== size && this.size !== "one")) {
      this.size = "one";
      this.listeners.clear();
      this.startedUs = atUs ?? site.nowUs();
      await site.scale("one");
      await runner.restart(atUs);
    }
    this.effects = [];
    await runner.enter(checkpoint);
    if (this.size !== size) {
      this.size = size;
      await site.scale(size);
      await runner.untilUp();
    }
    await runner.effects.take();
    runner.isFresh = false;
    // Load a recorded test's state only after all instances have started, so that they all hold the same data
    // in memory.
    if (before[0]?.f === LOAD_STATE) return runner.enter(before);
    for (const request of before.slice(checkpoint.length)) await this.write(request, 0, runner.setupSettleMs);
  }

  /** Runs `work`, and if `isOn`, records the source lines of calls and requests, which is slow. */
  async traced<T>(isOn: boolean, work: () => Promise<T>): Promise<T> {
    this.site.calls.traceSources((this.isTraced = isOn));
    return work().finally(() => this.site.calls.traceSources((this.isTraced = false)));
  }

  /** Rolls back the stored data. The programs keep their memory. */
  async undo(): Promise<void> {
    const { runner } = this;
    await this.wait(0);
    if (!(await runner.effects.undo(this.effects.splice(0)))) runner.requireRestart();
  }

  async connect(listeners: readonly PlanOperation[]): Promise<void> {
    for (const listener of listeners) {
      if (this.listeners.has(listener.f)) continue;
      const answer = await this.write(listener, 0);
      if (answer.isAccepted) this.listeners.set(listener.f, answer);
    }
  }

  /** @param instance the zero-based instance index, ignored if only one instance is running */
  read(request: PlanOperation, instance: number): Promise<InstanceReply> {
    return this.ask(request, "reader", instance);
  }

  async write(request: PlanOperation, instance: number, settleMs = 0): Promise<InstanceReply> {
    await this.wait(0);
    const answer = await this.ask(request, instance === 0 ? "A" : "B", instance);
    if (answer.isAccepted) this.runner.requester.outputs.set(request.id, answer.output);
    return { ...answer, effects: await this.wait(Math.max(SPREAD_MS, settleMs)) };
  }

  /** @returns the effects since the last write or wait */
  async wait(ms: number): Promise<Effect[]> {
    const effects = await this.runner.idle(ms);
    this.effects = this.effects.concat(effects);
    return effects;
  }

  private async ask(request: PlanOperation, client: string, wanted: number): Promise<InstanceReply> {
    const [{ requester }, { machines }] = [this.runner, this.site];
    const instance = this.size === "one" ? 0 : wanted % machines.length;
    const coverage = () => (this.isTraced ? (this.site.coverage?.() ?? []) : []);
    const before = coverage();
    const [answer] = await requester.answersTo([requester.send(request, client, instance)], 0);
    return {
      ...(answer as TrialResponse),
      instance: machines[instance] as string,
      effects: [],
      lines: linesBetween(before, coverage()),
    };
  }
}

function linesBetween(
  before: readonly FileCoverage[],
  after: readonly FileCoverage[],
): InstanceReply["lines"] {
  const earlier = new Map(before.map(({ file, counts }) => [file, counts]));
  return new Map(
    after.flatMap(({ file, points, counts }) => {
      const ran = points.filter(
        ([kind], at) => kind === "statement" && counts[at] !== (earlier.get(file)?.[at] ?? 0),
      );
      return ran.length === 0 ? [] : [[file, new Set(ran.map(([, line]) => line))]];
    }),
  );
}
