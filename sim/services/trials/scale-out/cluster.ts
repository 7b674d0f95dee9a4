/** A system that runs with one instance of each program or with all, and gets one request after the other. */
import type { FileCoverage } from "../../../engine/contract/code-coverage.ts";
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import type { Effect } from "../../effects/effect.ts";
import { isReplayed, LOAD_STATE } from "../../workloads/request-source.ts";
import type { TrialResponse } from "../observation.ts";
import type { Site, Size } from "../site.ts";
import type { TrialRunner } from "../trial-runner.ts";

/** A request with its answer. */
export interface Exchange extends TrialResponse {
  /** The machine that was asked. */
  readonly instance: string;
  readonly effects: readonly Effect[];
  /** By file, the lines of the statements that ran meanwhile. Only within `traced`. */
  readonly lines: ReadonlyMap<string, ReadonlySet<number>>;
}

/** For messages between instances, and for pushes. */
const SPREAD_MS = 200;

export class Cluster {
  readonly runner: TrialRunner;
  readonly site: Site;
  /** When the latest start began. */
  startedUs = 0;
  /** Null before the first `begin`. */
  size: Size | null = null;
  /** The listeners that are connected, by their operations. */
  readonly listeners = new Map<string, Exchange>();
  private isTraced = false;
  private effects: Effect[] = [];

  constructor(runner: TrialRunner) {
    this.runner = runner;
    this.site = runner.site;
  }

  /**
   * Further instances join after the setup and the recorded requests. So they know what those have stored, and do not race with the first to migrate.
   *
   * @param atUs when a new start begins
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
      await runner.untilUp(() => false);
    }
    await runner.effects.take();
    runner.isFresh = false;
    // The state of a test is loaded when all have started, so that they remember the same.
    if (before[0]?.f === LOAD_STATE) return runner.enter(before);
    for (const request of before.slice(checkpoint.length)) await this.write(request, 0, runner.setupSettleMs);
  }

  /** Finds the lines of calls and of requests, which takes time. */
  async traced<T>(isOn: boolean, work: () => Promise<T>): Promise<T> {
    this.site.calls.traceSources((this.isTraced = isOn));
    return work().finally(() => this.site.calls.traceSources((this.isTraced = false)));
  }

  /** Puts the stores back. Programs keep their memory. */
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

  /** @param instance counts from 0. A single one gets all requests */
  read(request: PlanOperation, instance: number): Promise<Exchange> {
    return this.ask(request, "reader", instance);
  }

  async write(request: PlanOperation, instance: number, settleMs = 0): Promise<Exchange> {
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

  private async ask(request: PlanOperation, client: string, wanted: number): Promise<Exchange> {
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

function linesBetween(before: readonly FileCoverage[], after: readonly FileCoverage[]): Exchange["lines"] {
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
