/**
 * Simulates the application between the clients, the cache and the origin. It turns each workload operation
 * into attempts with a timeout. Its cache calls go into the history for the checkers, while its requests are
 * recorded separately for the measures.
 */
import {
  type ApplicationRequest,
  type ApplicationSettings,
  type OriginRecord,
  requestMsMax,
} from "../../engine/contract/application.ts";
import type { Plan, PlanOperation } from "../../engine/contract/plan.ts";
import type { Application, LoadingOperation, MeasuredCall } from "../../engine/contract/workload.ts";
import { backgroundCause, operationCause } from "../../engine/kernel/cause.ts";
import { memoized, type Mutable } from "../../engine/kernel/collections.ts";
import { createDraw, type Draw } from "../../engine/kernel/draw.ts";
import { type Kernel, WORLD_LANE } from "../../engine/kernel/kernel.ts";
import type { World } from "../../engine/world/world.ts";
import { paddedValue } from "../workload/padded-value.ts";
import { type Attempt, type CacheMethod, type CacheResponse, procedureOf } from "./access-patterns.ts";
import { createNodeLoads, type NodeLoads } from "./node-loads.ts";
import { createOriginData } from "./origin-data.ts";
import { createQueryWeights, type QueryWeights } from "./query-weights.ts";
import { createRetryPolicy, type RetryPolicy } from "./retry-policy.ts";
import { warmCache } from "./warm-cache.ts";
import { createWriteMisses, type WriteMisses } from "./write-misses.ts";

type OpenRequest = Mutable<ApplicationRequest>;

export class SimulatedApplication implements Application {
  readonly kernel: Kernel;
  readonly settings: ApplicationSettings;
  readonly origin: World["origin"];
  readonly data = createOriginData();
  readonly loads: NodeLoads | undefined;
  readonly weights: QueryWeights | undefined;
  readonly writeMisses: WriteMisses | undefined;
  readonly plan: Plan;
  private readonly call: MeasuredCall;
  private readonly requestUsMax: number;
  private readonly machineByClient: ReadonlyMap<string, string>;
  private readonly retryDraw: Draw;
  private readonly retryPolicies = new Map<string, RetryPolicy>();
  private readonly requests: OpenRequest[] = [];
  /** The number of requests and cache calls in progress. */
  private openCount = 0;

  constructor(kernel: Kernel, plan: Plan, settings: ApplicationSettings, world: World, call: MeasuredCall) {
    const { sampling } = plan;
    this.kernel = kernel;
    this.plan = plan;
    this.settings = settings;
    this.call = call;
    this.origin = world.origin;
    this.requestUsMax = Math.round(requestMsMax(settings) * 1000);
    this.machineByClient = new Map(plan.clients.map(({ id, machine }) => [id, machine]));
    this.retryDraw = createDraw(plan.seed).at("retries");
    this.loads = world.origin && createNodeLoads(world, world.origin);
    this.weights = sampling && createQueryWeights(sampling);
    this.writeMisses =
      sampling &&
      plan.origin &&
      createWriteMisses(sampling, plan.origin, this.requests, createDraw(plan.seed).at("misses"));
  }

  start(): void {
    const { kernel, plan } = this;
    warmCache(kernel, plan, this.settings, this.call);
    kernel.schedule(
      Math.round(plan.phases.settleMs * 1000),
      0,
      WORLD_LANE,
      backgroundCause("application"),
      () => {
        if (this.isIdle() && plan.measurement === "open-loop" && plan.progress?.keepMs === undefined)
          this.dropBacklog();
      },
    );
  }

  readonly request = (planned: PlanOperation, done: () => void): void => {
    const { kernel } = this;
    const request = this.open(planned);
    const policy = this.retryPolicyOf(planned.client);
    policy?.noteRequest();
    const steps = procedureOf(this.origin === undefined ? null : this.settings, planned.f);
    const attempt = (): void => steps(new RequestAttempt(this, request, onEnd));
    const onEnd = (response: CacheResponse): void => {
      const pauseUs =
        response.error === null ? null : (policy?.pauseUs(request.id, request.attempts) ?? null);
      if (pauseUs !== null)
        return void kernel.schedule(kernel.nowUs + pauseUs, 0, WORLD_LANE, kernel.cause, attempt);
      this.close(request, response);
      done();
    };
    attempt();
  };

  isIdle(): boolean {
    return this.openCount === 0;
  }

  machineCrashed(machine: string): void {
    this.loads?.machineCrashed(machine);
  }

  record(): OriginRecord {
    const { requests, origin } = this;
    return {
      requests,
      arrivalsUs: origin?.arrivalsUs ?? [],
      waits: origin?.waits ?? [],
      ...(origin && { isCurrent: ({ key, value, callUs }) => this.isCurrent(key, String(value), callUs) }),
    };
  }

  protected isCurrent(key: string, stored: string, atUs: number): boolean {
    return this.data.staleUs(key, stored, atUs) === 0;
  }

  sendToCache(operation: LoadingOperation, then: (response: CacheResponse) => void): void {
    const cause = operationCause(operation.id);
    this.openCount++;
    this.kernel.schedule(this.kernel.nowUs, cause.hash, WORLD_LANE, cause, () =>
      this.call(operation, ({ result, error, loaded }, { output }) => {
        this.openCount--;
        if (result !== "ok") return then({ error: error ?? result });
        then(loaded === undefined && typeof output === "string" ? { error, hit: output } : { error, loaded });
      }),
    );
  }

  /**
   * Returns the client's retry policy. If the run simulates only a sample of the traffic, each client sends
   * too few requests for a retry budget of its own, so all clients share one policy.
   */
  private retryPolicyOf(client: string): RetryPolicy | undefined {
    const { plan, retryPolicies, retryDraw } = this;
    const { sampling } = plan;
    const { retries } = this.settings;
    if (retries === undefined) return undefined;
    if (sampling === undefined)
      return memoized(retryPolicies, client, () => createRetryPolicy(retries, retryDraw));
    return memoized(retryPolicies, "", () => {
      const senders = new Set(
        plan.operations.flatMap((each) => (each.atMs < plan.phases.settleMs ? each.client : [])),
      );
      return createRetryPolicy(retries, retryDraw, senders.size / sampling.factor);
    });
  }

  protected open({ id, client, f, key }: PlanOperation): OpenRequest {
    this.openCount++;
    const request: OpenRequest = {
      id,
      client,
      machine: this.machineByClient.get(client) as string,
      kind: f === "get" || f === "getOrLoad" ? "get" : "set",
      key,
      value: null,
      ttlMs: null,
      callUs: this.kernel.nowUs,
      returnUs: Infinity,
      deadlineUs: this.kernel.nowUs + this.requestUsMax,
      result: "indeterminate",
      error: "open",
      attempts: 0,
      staleUs: 0,
    };
    this.requests.push(request);
    return request;
  }

  protected close(request: OpenRequest, { error, hit, loaded }: CacheResponse): void {
    this.openCount--;
    request.returnUs = this.kernel.nowUs;
    request.error = error;
    if (error !== null) return;
    request.result = "ok";
    request.value = hit ?? null;
    const returned = hit ?? loaded;
    if (returned !== undefined) request.staleUs = this.data.staleUs(request.key, returned, request.callUs);
  }

  /**
   * Drops the origin's queued loads, which could otherwise take minutes, so that the final checks see an idle
   * cache.
   */
  private dropBacklog(): void {
    this.origin?.impose(this.plan, "down");
  }
}

/**
 * One attempt of a request. It ends with a response or a timeout, and ignores the results that arrive later.
 */
class RequestAttempt implements Attempt {
  private readonly application: SimulatedApplication;
  private readonly request: OpenRequest;
  private readonly onEnd: (response: CacheResponse) => void;
  private readonly id: string;
  /** The unique value that this attempt reads from the origin and stores in the cache. */
  private readonly value: string;
  private readonly timesOutUs: number;
  private readonly timeout: ReturnType<Kernel["schedule"]>;
  private isOver = false;
  private abandonQuery: (() => void) | undefined;

  constructor(
    application: SimulatedApplication,
    request: OpenRequest,
    onEnd: (response: CacheResponse) => void,
  ) {
    const { kernel, settings } = application;
    this.application = application;
    this.request = request;
    this.onEnd = onEnd;
    this.id = `${request.id}.${++request.attempts}`;
    this.value = paddedValue(this.id, settings.valueLength ?? 0, true);
    this.timesOutUs = kernel.nowUs + Math.round(settings.timeoutMs * 1000);
    this.timeout = kernel.schedule(this.timesOutUs, Number.MAX_SAFE_INTEGER, WORLD_LANE, kernel.cause, () => {
      this.abandonQuery?.();
      this.end({ error: "timeout" });
    });
  }

  readonly end = (response: CacheResponse): void => {
    this.isOver = true;
    this.application.kernel.cancel(this.timeout);
    this.onEnd(response);
  };

  callCache(f: CacheMethod, then?: (response: CacheResponse) => void): void {
    const { weights, writeMisses } = this.application;
    const { key } = this.request;
    this.application.sendToCache(this.operationFor(f), (response) => {
      const isMiss = f === "get" && response.hit !== undefined && writeMisses?.isMiss(key, this.id) === true;
      if (f === "delete" || isMiss) weights?.noteWrite(key);
      else if (response.hit !== undefined) weights?.noteHit(key);
      if (!this.isOver) then?.(isMiss ? { error: null } : response);
    });
  }

  queryOrigin(kind: "read" | "write", then: () => void): void {
    const { kernel, origin, data, weights, writeMisses } = this.application;
    const { key } = this.request;
    // A cache call that used the whole timeout leaves no time for a query.
    if (kernel.nowUs >= this.timesOutUs) return;
    const sentUs = kernel.nowUs;
    this.abandonQuery = origin?.submit({
      id: this.id,
      patienceUs: this.timesOutUs - kernel.nowUs,
      ...(kind === "read" && { onStart: this.readOrigin, weight: weights?.noteMiss(key) }),
      onEnd: (failure) => {
        if (kind === "write" && failure === null) data.commit(key, kernel.nowUs);
        if (this.isOver) return;
        if (failure !== null) return this.end({ error: failure });
        writeMisses?.noteLoad(kernel.nowUs - sentUs);
        then();
      },
    });
  }

  private readonly readOrigin = (): void => this.application.data.read(this.request.key, this.value);

  private operationFor(f: CacheMethod): LoadingOperation {
    const { kernel, settings, loads, weights } = this.application;
    const { timeoutMs, ttlMs, staleMs, waitForOthersMs } = settings;
    const { client, key } = this.request;
    const { id, value } = this;
    const operation: LoadingOperation = { id: `${id}/${f}`, client, atMs: kernel.nowUs / 1000, f, key };
    if (f === "set") operation.input = ttlMs === undefined ? { value } : { value, ttlMs };
    if (f === "getOrLoad" && loads !== undefined) {
      operation.input = {
        value,
        ...(ttlMs !== undefined && { ttlMs }),
        ...(staleMs !== undefined && { staleMs }),
        ...(waitForOthersMs !== undefined && { waitForOthersMs }),
      };
      operation.deadlineMs = timeoutMs;
      operation.load = (machine) =>
        loads.load(machine, { id, onStart: this.readOrigin, weight: weights?.noteMiss(key) });
    }
    return operation;
  }
}
