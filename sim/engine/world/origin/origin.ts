/**
 * The database behind the system under test: a first-in, first-out queue in front of a fixed number of
 * workers. Its callers keep the data.
 */
import type { Cause } from "../../kernel/cause.ts";
import type { Draw } from "../../kernel/draw.ts";
import { type Kernel, type Scheduled, WORLD_LANE } from "../../kernel/kernel.ts";
import { type LatencySampler, latencySampler } from "../network/latency.ts";
import { createFullTraffic, type FullTraffic, type OriginSampling } from "./full-traffic.ts";
import type { OriginSettings } from "./origin-settings.ts";

export type OriginFailure = "origin-overloaded" | "origin-down";

export interface Query {
  /** An id that is unique in the run. Together with the seed, it determines the service time. */
  readonly id: string;
  /**
   * If the run simulates only a sample of the traffic, the number of real queries that this one represents.
   * Default: the sampling factor.
   */
  readonly weight?: number | undefined;
  /**
   * How long the caller waits before it abandons the query, if it ever does. Used only when the run simulates
   * a sample of the traffic.
   */
  readonly patienceUs?: number;
  readonly onStart?: () => void;
  /** Called in an event of its own, unless the query was abandoned and the origin dropped it. */
  readonly onEnd: (failure: OriginFailure | null) => void;
}

/**
 * A fault's effect on the origin: a slowdown factor (`Infinity` for a hang), or "down", which fails all
 * queries.
 */
type Impairment = number | "down";

export interface QueueWait {
  readonly fromUs: number;
  /**
   * When a worker took the query, or it was dropped. `Infinity` if it was still waiting at the end of the
   * run.
   */
  untilUs: number;
  isRejected: boolean;
}

interface Job {
  readonly query: Query;
  readonly cause: Cause;
  readonly wait: QueueWait;
  /** In a sampled run: how many queries of the full traffic came before this one. */
  readonly position: number;
  /** The work that was left at `sinceUs`, at full speed. */
  leftUs: number;
  sinceUs: number;
  end: Scheduled | null;
}

/**
 * When only a sample of the traffic is simulated, a queued query may start late by this fraction of the time
 * that it has waited. Polling less often saves most kernel events during an overload.
 */
const LATENESS_SHARE = 0.02;
const POLL_US_MAX = 100_000;

export class Origin {
  /** When each query arrived, including the rejected ones. */
  readonly arrivalsUs: number[] = [];
  readonly waits: QueueWait[] = [];
  private readonly kernel: Kernel;
  private readonly settings: OriginSettings;
  private readonly draw: Draw;
  private readonly samplingFactor: number;
  /**
   * The background traffic that competes with the simulated queries, if the run simulates only a sample of
   * the requests.
   */
  private readonly traffic: FullTraffic | undefined;
  private readonly serviceMs: LatencySampler;
  private readonly running = new Set<Job>();
  private readonly queued = new Set<Job>();
  // A long-lived iterator that yields the oldest queued job. A Set's iterator also sees later additions, and
  // reusing it avoids scanning the deleted entries for each query.
  private readonly oldest = this.queued.values();
  private readonly impairments = new Map<object, Impairment>();
  private poll: Scheduled | null = null;
  private slowdown = 1;
  private isDown = false;

  constructor(kernel: Kernel, settings: OriginSettings, draw: Draw, sampling: OriginSampling | undefined) {
    this.kernel = kernel;
    this.settings = settings;
    this.draw = draw;
    this.samplingFactor = sampling?.factor ?? 1;
    this.traffic = sampling && createFullTraffic(settings, sampling, draw);
    this.serviceMs = latencySampler(settings.serviceTime);
  }

  /** Submits a query, and returns a function that abandons it. */
  submit(query: Query): () => void {
    const { kernel, traffic, running, queued } = this;
    const { concurrency, queueMax = Infinity } = this.settings;
    const weight = query.weight ?? this.samplingFactor;
    for (let copy = 0; copy < weight; copy++) this.arrivalsUs.push(kernel.nowUs);
    traffic?.note(kernel.nowUs, weight, query.patienceUs);
    const queue = traffic?.queueAt(kernel.nowUs);
    if (kernel.isTracing) kernel.trace("origin.query", null, { id: query.id, queued: queued.size });
    const leftUs = 1000 * this.serviceMs(this.draw.at(query.id).uniform("service"));
    const wait = { fromUs: kernel.nowUs, untilUs: Infinity, isRejected: false };
    this.waits.push(wait);
    const job: Job = {
      query,
      wait,
      cause: kernel.cause,
      position: queue?.enteredCount ?? 0,
      leftUs,
      sinceUs: 0,
      end: null,
    };
    if (this.isDown) this.fail(job, "origin-down");
    else if (queue?.isFull() ?? running.size + queued.size >= concurrency + queueMax)
      this.fail(job, "origin-overloaded");
    else queued.add(job);
    this.startQueued();
    return () => this.abandon(job);
  }

  impose(fault: object, impairment: Impairment): void {
    this.impairments.set(fault, impairment);
    this.applyImpairments();
  }

  lift(fault: object): void {
    if (this.impairments.delete(fault)) this.applyImpairments();
  }

  levels(): { readonly running: number; readonly queued: number } {
    const { kernel, traffic, running, queued } = this;
    return traffic?.queueAt(kernel.nowUs).levels() ?? { running: running.size, queued: queued.size };
  }

  private end({ query }: Job, failure: OriginFailure | null): void {
    const { kernel } = this;
    if (kernel.isTracing) kernel.trace("origin.response", null, { id: query.id, failure });
    query.onEnd(failure);
  }

  private fail(job: Job, failure: OriginFailure): void {
    const { kernel } = this;
    job.wait.untilUs = Math.min(job.wait.untilUs, kernel.nowUs);
    job.wait.isRejected = failure === "origin-overloaded";
    kernel.schedule(kernel.nowUs, job.cause.hash, WORLD_LANE, job.cause, () => this.end(job, failure));
  }

  private resume(job: Job): void {
    const { kernel, running } = this;
    job.sinceUs = kernel.nowUs;
    if (this.slowdown === Infinity) return;
    const endUs = kernel.nowUs + Math.round(job.leftUs * this.slowdown);
    // Use the lowest tie-breaker, so that this event runs first at its time. A worker that finishes is then
    // free for a query that arrives at the same moment.
    job.end = kernel.schedule(endUs, Number.MIN_SAFE_INTEGER, WORLD_LANE, job.cause, () => {
      running.delete(job);
      this.end(job, null);
      this.startQueued();
    });
  }

  private suspend(job: Job): void {
    const { kernel } = this;
    if (job.end !== null) kernel.cancel(job.end);
    job.end = null;
    job.leftUs -= (kernel.nowUs - job.sinceUs) / this.slowdown;
  }

  /**
   * Whether a worker is free for the oldest queued query. If that query still waits behind background
   * traffic, this schedules the next check.
   */
  private hasWorker(): boolean {
    const { traffic, running, kernel, queued } = this;
    if (traffic === undefined) return running.size < this.settings.concurrency;
    const { nowUs } = kernel;
    const queue = traffic.queueAt(nowUs);
    const { position, wait, cause } = queued.values().next().value as Job;
    if (queue.reachedCount >= position) return true;
    const delayUs = Math.min(
      POLL_US_MAX,
      Math.max(queue.nextEndUs() - nowUs, LATENESS_SHARE * (nowUs - wait.fromUs)),
    );
    if (this.poll !== null) kernel.cancel(this.poll);
    this.poll = kernel.schedule(nowUs + Math.ceil(delayUs), 0, WORLD_LANE, cause, () => {
      this.poll = null;
      this.startQueued();
    });
    return false;
  }

  private startQueued(): void {
    while (this.queued.size > 0 && this.hasWorker()) {
      const job = this.oldest.next().value as Job;
      this.queued.delete(job);
      this.running.add(job);
      job.wait.untilUs = this.kernel.nowUs;
      job.query.onStart?.();
      this.resume(job);
    }
  }

  private abandon(job: Job): void {
    const { abandoned } = this.settings;
    if (abandoned !== "finish" && this.queued.delete(job)) job.wait.untilUs = this.kernel.nowUs;
    if (abandoned !== "cancel" || !this.running.delete(job)) return;
    this.suspend(job);
    this.startQueued();
  }

  private applyImpairments(): void {
    const { running, impairments, traffic, kernel, queued } = this;
    for (const job of running) this.suspend(job);
    const all = [...impairments.values()];
    this.isDown = all.includes("down");
    this.slowdown = all.filter((each) => each !== "down").reduce((product, factor) => product * factor, 1);
    const queue = traffic?.queueAt(kernel.nowUs);
    queue?.setSlowdown(this.slowdown);
    queue?.setDown(this.isDown);
    if (this.isDown) {
      for (const job of [...running, ...queued]) this.fail(job, "origin-down");
      running.clear();
      queued.clear();
    }
    for (const job of running) this.resume(job);
  }
}
