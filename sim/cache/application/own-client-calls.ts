/**
 * The calls that a study's own client can make during one request: to the cache, to the origin, and sleeps.
 */
import type { ApplicationRequest } from "../../engine/contract/application.ts";
import type { Reply, StudyClient, WriteOptions } from "../../engine/contract/study-client.ts";
import type { LoadingOperation } from "../../engine/contract/workload.ts";
import { type Cause, operationCause } from "../../engine/kernel/cause.ts";
import type { Scheduled } from "../../engine/kernel/kernel.ts";
import { optionsGiven } from "../../engine/plan/given.ts";
import { shown } from "../../engine/plan/load/load-problem.ts";
import { unknownName } from "../../engine/text/suggest.ts";
import { paddedValue } from "../workload/padded-value.ts";
import type { CacheMethod } from "./access-patterns.ts";
import type { SimulatedApplication } from "./application.ts";

export type StoredValue = Pick<Reply, "value" | "version">;

export interface CallContext extends SimulatedApplication {
  /**
   * The checkers need unique values, so the cache stores the id of each write. This has what the ids mean.
   */
  readonly values: Map<string, StoredValue>;
  /** The number of calls and sleeps of all requests. */
  stepCount: number;
  /** Schedules an event in which the client's code goes on. */
  resumeAt(atUs: number, cause: Cause, resume: () => void, isTimeout?: boolean): Scheduled;
  readonly fail: (error: unknown) => void;
}

type Request = ApplicationRequest & { calls: number; queries: number };
type Calls = Pick<StudyClient, CacheMethod | "origin" | "sleep">;
type Kind = "read" | "write";
type Respond = (fields: Partial<Reply>) => void;

/** Detects an endless loop. */
const STEPS_MAX = 10_000;
const BYTES_MAX = 1_000_000;
const OF_QUERY = { timeoutMs: true } as const;
const OF_CALL = { ...OF_QUERY, via: true } as const;
const OF_WRITE = { ...OF_CALL, ttlMs: true, bytes: true } as const;

/** @param kinds receives the kind of each call */
export function createClientCalls(context: CallContext, request: Request, kinds: Set<string>): Calls {
  const calls = new RequestCalls(context, request, kinds);
  // A mistake in the arguments ends the run even if the client catches it, as a loop of retries might.
  const loud =
    <Given extends unknown[], Result>(call: (...given: Given) => Result) =>
    (...given: Given): Result => {
      try {
        return call(...given);
      } catch (error) {
        context.fail(error);
        throw error;
      }
    };
  return {
    get: loud((key, options) => calls.callCache("get", key, options)),
    set: loud((key, value, options) => calls.callCache("set", key, options, value)),
    delete: loud((key, options) => calls.callCache("delete", key, options)),
    getOrLoad: loud((key, options) => calls.callCache("getOrLoad", key, options)),
    origin: {
      read: loud((key, options) => calls.queryOrigin("read", key, options)),
      write: loud((key, options) => calls.queryOrigin("write", key, options)),
    },
    sleep: loud((ms) => calls.sleep(ms)),
  };
}

/** Translates a stored value. One that the client did not write comes from `application.warm`. */
export function meaningOf({ values, origin }: CallContext, stored: string): StoredValue {
  const [id = ""] = stored.split(".", 1);
  return values.get(id) ?? (origin === undefined ? { value: id, version: null } : ofVersion(0));
}

class RequestCalls {
  private readonly context: CallContext;
  private readonly request: Request;
  private readonly kinds: Set<string>;
  /** The version of each key that this request last got from the origin. A `set` stores that version. */
  private readonly versions = new Map<string, number>();
  private stepCount = 0;

  constructor(context: CallContext, request: Request, kinds: Set<string>) {
    this.kinds = kinds;
    this.context = context;
    this.request = request;
  }

  sleep(ms: number): Promise<void> {
    const { context } = this;
    const atUs = context.kernel.nowUs + Math.round(1000 * numberIn("sleep", ms, 0));
    return this.step((_id, resolve) => context.resumeAt(atUs, context.kernel.cause, resolve));
  }

  callCache(f: CacheMethod, key: string, given?: WriteOptions, value: Reply["value"] = null): Promise<Reply> {
    const { context, request } = this;
    const { plan, settings, data, loads, values } = context;
    const stores = f === "set" || f === "getOrLoad";
    const options = optionsGiven(f, given, (stores ? OF_WRITE : OF_CALL) as typeof OF_WRITE);
    const {
      via,
      ttlMs = settings.ttlMs,
      bytes = Math.max(settings.valueLength ?? 0, `${value}`.length),
    } = options;
    if (via !== undefined && !plan.cluster.machines.includes(via))
      throw new RangeError(`via: ${unknownName("machines", via, plan.cluster.machines)}`);
    if (value !== null && typeof value !== "string" && typeof value !== "number")
      throw new RangeError(`set: expected a string or a number as the value, got ${shown(value)}`);
    if (f === "getOrLoad" && loads === undefined) throw new RangeError(`getOrLoad ${NO_ORIGIN}`);
    if (ttlMs !== undefined) numberIn("ttlMs", ttlMs, 0.001);
    numberIn("bytes", bytes, 0, BYTES_MAX);

    return this.call(f === "set" || f === "delete" ? "write" : "read", key, options, (id, respond) => {
      request.calls++;
      const operation: LoadingOperation = {
        id,
        client: request.client,
        atMs: context.kernel.nowUs / 1000,
        f,
        key,
        via,
      };
      const { staleMs, waitForOthersMs } = f === "getOrLoad" ? settings : NO_LOADING;
      const fields = { value: paddedValue(id, bytes, true), ttlMs, staleMs, waitForOthersMs };
      if (stores) operation.input = withoutUndefined(fields);
      if (f === "set") {
        const version = loads === undefined ? null : (this.versions.get(key) ?? data.versionOf(key));
        values.set(id, { value: value ?? version ?? id, version });
      }
      const onStart = (): void => void values.set(id, ofVersion(data.versionOf(key)));
      if (f === "getOrLoad" && loads !== undefined)
        operation.load = (machine) => loads.load(machine, { id, onStart });
      context.sendToCache(operation, ({ error, hit, loaded }) => {
        const stored = f === "set" ? id : (hit ?? loaded);
        const found = error === null && stored !== undefined ? meaningOf(context, stored) : {};
        respond({ ...found, error, isHit: hit !== undefined });
      });
    });
  }

  queryOrigin(kind: Kind, key: string, given?: Pick<WriteOptions, "timeoutMs">): Promise<Reply> {
    const { kernel, origin, data } = this.context;
    if (origin === undefined) throw new RangeError(`origin.${kind} ${NO_ORIGIN}`);
    return this.call(kind, key, optionsGiven(`origin.${kind}`, given, OF_QUERY), (id, respond) => {
      this.request.queries++;
      let version = 0;
      return origin.submit({
        id,
        onStart: () => void (version = data.versionOf(key)),
        onEnd: (error) => {
          if (error !== null) return respond({ error });
          if (kind === "write") {
            data.commit(key, kernel.nowUs);
            version = data.versionOf(key);
          }
          respond(ofVersion(version));
        },
      });
    });
  }

  /** @param send starts the call, and may return a function that abandons it */
  private call(
    kind: Kind,
    key: string,
    { timeoutMs }: WriteOptions,
    send: (id: string, respond: Respond) => (() => void) | void,
  ): Promise<Reply> {
    const { context } = this;
    const { kernel, plan } = context;
    if (typeof key !== "string" || key === "") throw new RangeError(`expected a key, got ${shown(key)}`);
    this.kinds.add(kind);
    const fromUs = kernel.nowUs;
    const untilUs = fromUs + Math.round(1000 * numberIn("timeoutMs", timeoutMs ?? plan.deadlineMs, 0));
    return this.step((id, resolve) => {
      const cause = operationCause(`${id}/reply`);
      let isOver = false;
      const end: Respond = ({ error = null, value = null, version = null, isHit = false }) => {
        if (isOver) return;
        isOver = true;
        kernel.cancel(timeout);
        if (version !== null) this.versions.set(key, version);
        resolve({
          ok: error === null,
          key,
          value,
          isHit,
          version,
          error,
          ms: (kernel.nowUs - fromUs) / 1000,
        });
      };
      const giveUp = (): void => {
        abandon?.();
        end({ error: "timeout" });
      };
      const timeout = context.resumeAt(untilUs, cause, giveUp, true);
      // A response arrives in an event of its machine, where the client's code must not run.
      const abandon = send(id, (fields) => context.resumeAt(kernel.nowUs, cause, () => end(fields)));
    });
  }

  /**
   * Starts a call or a sleep. A client that is still busy when the final reads begin waits forever instead.
   */
  private step<Result>(start: (id: string, resolve: (result: Result) => void) => unknown): Promise<Result> {
    const { context, request } = this;
    if (++this.stepCount > STEPS_MAX)
      throw new RangeError(`one request made more than ${STEPS_MAX} calls and sleeps: is its loop endless?`);
    context.stepCount++;
    const isLate = context.kernel.nowUs >= Math.max(request.deadlineUs, 1000 * context.plan.phases.settleMs);
    return new Promise((resolve) => void (isLate || start(`${request.id}/${this.stepCount}`, resolve)));
  }
}

const NO_ORIGIN = "needs an origin: add one to the scenario, such as origin: { concurrency: 10 }";
const NO_LOADING = { staleMs: undefined, waitForOthersMs: undefined };

const ofVersion = (version: number): StoredValue => ({ value: version, version });

function withoutUndefined(
  fields: Record<string, string | number | undefined>,
): Record<string, string | number> {
  return Object.fromEntries(
    Object.entries(fields).flatMap(([name, each]) => (each === undefined ? [] : [[name, each]])),
  );
}

const THIRTY_DAYS_MS = 2_592_000_000;

function numberIn(what: string, given: unknown, min: number, max = THIRTY_DAYS_MS): number {
  if (typeof given === "number" && given >= min && given <= max) return given;
  throw new RangeError(`${what}: expected a number from ${min} to ${max}, got ${shown(given)}`);
}
