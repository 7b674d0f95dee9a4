/**
 * Simulates the application between the clients, the cache and the origin. It turns each workload operation into attempts with a
 * timeout. Its cache calls go into the history for the checkers, while its requests are recorded separately for the measures.
 */
import { type ApplicationRequest, requestMsMax } from "../../engine/contract/application.ts";
import type { Plan, PlanOperation } from "../../engine/contract/plan.ts";
import type { Application, LoadingOperation, MeasuredCall } from "../../engine/contract/workload.ts";
import { backgroundCause, operationCause } from "../../engine/kernel/cause.ts";
import { memoized, type Mutable } from "../../engine/kernel/collections.ts";
import { createDraw } from "../../engine/kernel/draw.ts";
import { type Kernel, WORLD_LANE } from "../../engine/kernel/kernel.ts";
import type { World } from "../../engine/world/world.ts";
import { type Attempt, type CacheResponse, stepsOf } from "./access-patterns.ts";
import { createNodeLoads } from "./node-loads.ts";
import { createOriginData } from "./origin-data.ts";
import { createQueryWeights } from "./query-weights.ts";
import { createRetryPolicy, type RetryPolicy } from "./retry-policy.ts";
import { warmCache } from "./warm-cache.ts";
import { createWriteMisses } from "./write-misses.ts";

type OpenRequest = Mutable<ApplicationRequest>;

/** Returns undefined if the plan has no application. */
export function createApplication(
  kernel: Kernel,
  plan: Plan,
  world: World,
  call: MeasuredCall,
): Application | undefined {
  const settings = plan.application;
  if (settings === undefined) return undefined;
  const { origin } = world;
  const { timeoutMs, ttlMs, staleMs, waitForOthersMs, retries, valueLength = 0 } = settings;
  const reads = origin === undefined ? null : settings.reads;
  const requestUsMax = Math.round(requestMsMax(settings) * 1000);
  const settleUs = Math.round(plan.phases.settleMs * 1000);
  const homes = new Map(plan.clients.map(({ id, machine }) => [id, machine]));
  const retryDraw = createDraw(plan.seed).at("retries");
  const retryPolicies = new Map<string, RetryPolicy>();
  const data = createOriginData();
  const loads = origin && createNodeLoads(world, origin);
  const { sampling } = plan;
  const weights = sampling && createQueryWeights(sampling);
  const requests: OpenRequest[] = [];
  const writeMisses =
    sampling &&
    plan.origin &&
    createWriteMisses(sampling, plan.origin, requests, createDraw(plan.seed).at("misses"));
  const setOptions = { ...(ttlMs !== undefined && { ttlMs }) };
  const loadOptions = {
    ...setOptions,
    ...(staleMs !== undefined && { staleMs }),
    ...(waitForOthersMs !== undefined && { waitForOthersMs }),
  };
  let openCount = 0;

  function sendToCache(operation: LoadingOperation, then: (response: CacheResponse) => void): void {
    const cause = operationCause(operation.id);
    openCount++;
    kernel.schedule(kernel.nowUs, cause.hash, WORLD_LANE, cause, () =>
      call(operation, ({ result, error, loaded }, { output }) => {
        openCount--;
        if (result !== "ok") return then({ error: error ?? result });
        then(loaded === undefined && typeof output === "string" ? { error, hit: output } : { error, loaded });
      }),
    );
  }

  function createAttempt(request: OpenRequest, onEnd: (response: CacheResponse) => void): Attempt {
    const { client, key } = request;
    const id = `${request.id}.${++request.attempts}`;
    const value = id.padEnd(valueLength, ".");
    const onStart = (): void => data.read(key, value);
    let isOver = false;
    let abandonQuery: (() => void) | undefined;
    const timesOutUs = kernel.nowUs + Math.round(timeoutMs * 1000);
    const timeout = kernel.schedule(timesOutUs, Number.MAX_SAFE_INTEGER, WORLD_LANE, kernel.cause, () => {
      abandonQuery?.();
      end({ error: "timeout" });
    });
    function end(response: CacheResponse): void {
      isOver = true;
      kernel.cancel(timeout);
      onEnd(response);
    }
    return {
      end,
      callCache(f, then) {
        const operation: LoadingOperation = { id: `${id}/${f}`, client, atMs: kernel.nowUs / 1000, f, key };
        if (f === "set") operation.input = { value, ...setOptions };
        if (f === "getOrLoad" && loads !== undefined) {
          operation.input = { value, ...loadOptions };
          operation.deadlineMs = timeoutMs;
          operation.load = (machine) => loads.load(machine, { id, onStart, weight: weights?.noteMiss(key) });
        }
        sendToCache(operation, (response) => {
          const isMiss = f === "get" && response.hit !== undefined && writeMisses?.isMiss(key, id) === true;
          if (f === "delete" || isMiss) weights?.noteWrite(key);
          else if (response.hit !== undefined) weights?.noteHit(key);
          if (!isOver) then?.(isMiss ? { error: null } : response);
        });
      },
      queryOrigin(kind, then) {
        // A cache call that used the whole timeout leaves no time for a query.
        if (kernel.nowUs >= timesOutUs) return;
        const sentUs = kernel.nowUs;
        abandonQuery = origin?.submit({
          id,
          patienceUs: timesOutUs - kernel.nowUs,
          ...(kind === "read" && { onStart, weight: weights?.noteMiss(key) }),
          onEnd(failure) {
            if (kind === "write" && failure === null) data.commit(key, kernel.nowUs);
            if (isOver) return;
            if (failure === null) writeMisses?.noteLoad(kernel.nowUs - sentUs);
            if (failure === null) then();
            else end({ error: failure });
          },
        });
      },
    };
  }

  /**
   * Returns the client's retry policy. In a sampled run, each client sends too few requests for its own retry budget, so all
   * share one.
   */
  function retryPolicyOf(client: string): RetryPolicy | undefined {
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

  function open({ id, client, f, key }: PlanOperation): OpenRequest {
    openCount++;
    return {
      id,
      client,
      machine: homes.get(client) as string,
      kind: f === "get" || f === "getOrLoad" ? "get" : "set",
      key,
      value: null,
      ttlMs: null,
      callUs: kernel.nowUs,
      returnUs: Infinity,
      deadlineUs: kernel.nowUs + requestUsMax,
      result: "indeterminate",
      error: "open",
      attempts: 0,
      staleUs: 0,
    };
  }

  function close(request: OpenRequest, { error, hit, loaded }: CacheResponse): void {
    openCount--;
    request.returnUs = kernel.nowUs;
    request.error = error;
    if (error !== null) return;
    request.result = "ok";
    request.value = hit ?? null;
    const returned = hit ?? loaded;
    if (returned !== undefined) request.staleUs = data.staleUs(request.key, returned, request.callUs);
  }

  /** Drops the origin's queued loads, which could otherwise take minutes, so that the final checks see an idle cache. */
  function dropBacklog(): void {
    origin?.impose(plan, "down");
  }

  return {
    start() {
      warmCache(kernel, plan, settings, call);
      kernel.schedule(settleUs, 0, WORLD_LANE, backgroundCause("application"), () => {
        if (openCount === 0 && plan.measurement === "open-loop" && plan.progress?.keepMs === undefined)
          dropBacklog();
      });
    },
    request(planned, done) {
      const request = open(planned);
      requests.push(request);
      const policy = retryPolicyOf(planned.client);
      policy?.noteRequest();
      const steps = stepsOf(reads, planned.f);
      const attempt = (): void => steps(createAttempt(request, onEnd));
      function onEnd(response: CacheResponse): void {
        const pauseUs =
          response.error === null ? null : (policy?.pauseUs(request.id, request.attempts) ?? null);
        if (pauseUs !== null)
          return void kernel.schedule(kernel.nowUs + pauseUs, 0, WORLD_LANE, kernel.cause, attempt);
        close(request, response);
        done();
      }
      attempt();
    },
    isIdle: () => openCount === 0,
    machineCrashed: (machine) => loads?.machineCrashed(machine),
    record: () => ({ requests, arrivalsUs: origin?.arrivalsUs ?? [], waits: origin?.waits ?? [] }),
  };
}
