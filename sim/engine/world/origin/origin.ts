/** The database behind the system under test: a first-in, first-out queue in front of a fixed number of workers. Its callers keep the data. */
import type { Cause } from "../../kernel/cause.ts";
import type { Draw } from "../../kernel/draw.ts";
import { type Kernel, type Scheduled, WORLD_LANE } from "../../kernel/kernel.ts";
import { latencySampler } from "../network/latency.ts";
import { createFullTraffic, type OriginSampling } from "./full-traffic.ts";
import type { OriginSettings } from "./origin-settings.ts";

export type OriginFailure = "origin-overloaded" | "origin-down";

export interface Query {
  /** An id that is unique in the run. Together with the seed, it determines the service time. */
  readonly id: string;
  /** In a sampled run, the number of real queries that this one represents. Default: the sampling factor. */
  readonly weight?: number | undefined;
  /** In a sampled run: after how long the caller will give up, if ever. */
  readonly patienceUs?: number;
  /** Called when a worker takes the query. */
  readonly onStart?: () => void;
  /** Called in an event of its own, unless the query was abandoned and the origin dropped it. */
  readonly onEnd: (failure: OriginFailure | null) => void;
}

/** A fault's effect on the origin: a slowdown factor (`Infinity` for a hang), or "down", which fails all queries. */
type Impairment = number | "down";

/** The time that a query spent in the queue. */
export interface QueueWait {
  readonly fromUs: number;
  /** When a worker took the query, or it was dropped. `Infinity` if it was still waiting at the end of the run. */
  untilUs: number;
  isRejected: boolean;
}

export interface Origin {
  /** Submits a query, and returns a function that abandons it. */
  submit(query: Query): () => void;
  impose(fault: object, impairment: Impairment): void;
  lift(fault: object): void;
  /** When each query arrived, including the rejected ones. */
  readonly arrivalsUs: readonly number[];
  readonly waits: readonly QueueWait[];
  levels(): { readonly running: number; readonly queued: number };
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

/** A waiting query of a sampled run may start late by this share of its wait, which saves most events during an overload. */
const LATENESS_SHARE = 0.02;
const POLL_US_MAX = 100_000;

export function createOrigin(
  kernel: Kernel,
  settings: OriginSettings,
  draw: Draw,
  sampling?: OriginSampling,
): Origin {
  const traffic = sampling && createFullTraffic(settings, sampling, draw);
  let poll: Scheduled | null = null;
  const { concurrency, queueMax = Infinity, abandoned } = settings;
  const serviceMs = latencySampler(settings.serviceTime);
  const running = new Set<Job>();
  const queued = new Set<Job>();
  // A set's iterator also sees later additions. Keeping it avoids a scan over deleted entries for each query.
  const oldest = queued.values();
  const impairments = new Map<object, Impairment>();
  const arrivalsUs: number[] = [];
  const waits: QueueWait[] = [];
  let slowdown = 1;
  let isDown = false;

  function end({ query }: Job, failure: OriginFailure | null): void {
    if (kernel.isTracing) kernel.trace("origin.response", null, { id: query.id, failure });
    query.onEnd(failure);
  }

  function fail(job: Job, failure: OriginFailure): void {
    job.wait.untilUs = Math.min(job.wait.untilUs, kernel.nowUs);
    job.wait.isRejected = failure === "origin-overloaded";
    kernel.schedule(kernel.nowUs, job.cause.hash, WORLD_LANE, job.cause, () => end(job, failure));
  }

  function resume(job: Job): void {
    job.sinceUs = kernel.nowUs;
    if (slowdown === Infinity) return;
    const endUs = kernel.nowUs + Math.round(job.leftUs * slowdown);
    // Use the lowest tie, so that a worker that finishes now is free for a query that arrives now.
    job.end = kernel.schedule(endUs, Number.MIN_SAFE_INTEGER, WORLD_LANE, job.cause, () => {
      running.delete(job);
      end(job, null);
      startQueued();
    });
  }

  function suspend(job: Job): void {
    if (job.end !== null) kernel.cancel(job.end);
    job.end = null;
    job.leftUs -= (kernel.nowUs - job.sinceUs) / slowdown;
  }

  /** Whether the oldest waiting query gets a worker now. If it waits behind the full traffic, this schedules the next check. */
  function hasWorker(): boolean {
    if (traffic === undefined) return running.size < concurrency;
    const { nowUs } = kernel;
    const queue = traffic.queueAt(nowUs);
    const { position, wait, cause } = queued.values().next().value as Job;
    if (queue.reachedCount >= position) return true;
    const delayUs = Math.min(
      POLL_US_MAX,
      Math.max(queue.nextEndUs() - nowUs, LATENESS_SHARE * (nowUs - wait.fromUs)),
    );
    if (poll !== null) kernel.cancel(poll);
    poll = kernel.schedule(nowUs + Math.ceil(delayUs), 0, WORLD_LANE, cause, () => {
      poll = null;
      startQueued();
    });
    return false;
  }

  function startQueued(): void {
    while (queued.size > 0 && hasWorker()) {
      const job = oldest.next().value as Job;
      queued.delete(job);
      running.add(job);
      job.wait.untilUs = kernel.nowUs;
      job.query.onStart?.();
      resume(job);
    }
  }

  function abandon(job: Job): void {
    if (abandoned !== "finish" && queued.delete(job)) job.wait.untilUs = kernel.nowUs;
    if (abandoned !== "cancel" || !running.delete(job)) return;
    suspend(job);
    startQueued();
  }

  function applyImpairments(): void {
    for (const job of running) suspend(job);
    const all = [...impairments.values()];
    isDown = all.includes("down");
    slowdown = all.filter((each) => each !== "down").reduce((product, factor) => product * factor, 1);
    const queue = traffic?.queueAt(kernel.nowUs);
    queue?.setSlowdown(slowdown);
    queue?.setDown(isDown);
    if (isDown) {
      for (const job of [...running, ...queued]) fail(job, "origin-down");
      running.clear();
      queued.clear();
    }
    for (const job of running) resume(job);
  }

  return {
    submit(query) {
      const weight = query.weight ?? sampling?.factor ?? 1;
      for (let copy = 0; copy < weight; copy++) arrivalsUs.push(kernel.nowUs);
      traffic?.note(kernel.nowUs, weight, query.patienceUs);
      const queue = traffic?.queueAt(kernel.nowUs);
      if (kernel.isTracing) kernel.trace("origin.query", null, { id: query.id, queued: queued.size });
      const leftUs = 1000 * serviceMs(draw.at(query.id).uniform("service"));
      const wait = { fromUs: kernel.nowUs, untilUs: Infinity, isRejected: false };
      waits.push(wait);
      const job: Job = {
        query,
        wait,
        cause: kernel.cause,
        position: queue?.enteredCount ?? 0,
        leftUs,
        sinceUs: 0,
        end: null,
      };
      if (isDown) fail(job, "origin-down");
      else if (queue?.isFull() ?? running.size + queued.size >= concurrency + queueMax)
        fail(job, "origin-overloaded");
      else queued.add(job);
      startQueued();
      return () => abandon(job);
    },
    impose(fault, impairment) {
      impairments.set(fault, impairment);
      applyImpairments();
    },
    lift(fault) {
      if (impairments.delete(fault)) applyImpairments();
    },
    arrivalsUs,
    waits,
    levels: () => traffic?.queueAt(kernel.nowUs).levels() ?? { running: running.size, queued: queued.size },
  };
}
