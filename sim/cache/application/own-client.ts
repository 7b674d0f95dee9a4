/**
 * Runs a study's own client function in place of the built-in application. Each request of the workload calls
 * it once, and is measured as one operation, from its due time until the function returns.
 *
 * Calls never throw, so any error that reaches this file is a mistake in the function, and ends the run.
 */
import type { ApplicationRequest, ApplicationSettings } from "../../engine/contract/application.ts";
import type { Plan, PlanOperation } from "../../engine/contract/plan.ts";
import type { ClientCode, RequestResult, StudyClient } from "../../engine/contract/study-client.ts";
import { type Point, pointOf, StudyCodeError, thrownBy } from "../../engine/contract/study-code.ts";
import type { MeasuredCall } from "../../engine/contract/workload.ts";
import type { Cause } from "../../engine/kernel/cause.ts";
import type { Mutable } from "../../engine/kernel/collections.ts";
import { createDraw, type Draw } from "../../engine/kernel/draw.ts";
import { type Kernel, NEXT, type Scheduled, WORLD_LANE } from "../../engine/kernel/kernel.ts";
import { NondeterminismError } from "../../engine/kernel/tripwire.ts";
import { shown } from "../../engine/plan/load/load-problem.ts";
import { importedStudy } from "../../engine/registry/study-modules.ts";
import type { World } from "../../engine/world/world.ts";
import { SimulatedApplication } from "./application.ts";
import { type CallContext, createClientCalls, meaningOf, type StoredValue } from "./own-client-calls.ts";

/**
 * These handle the rejection of a promise that loses, so nobody would hear of an error in a hedged branch.
 */
const COMBINATORS = ["race", "any", "all", "allSettled"] as const;

/** Orders a timeout after the responses of the same microsecond. */
const LAST = Number.MAX_SAFE_INTEGER;

export class OwnClientApplication extends SimulatedApplication implements CallContext {
  readonly values = new Map<string, StoredValue>();
  stepCount = 0;
  private readonly code: ClientCode;
  private readonly point: Point;
  private readonly draw: Draw;
  private state: unknown;
  /** The number of the last event in which the client's code ran. */
  private clientEvent = -1;
  private readonly combinators = COMBINATORS.map((name) => [name, Reflect.get(Promise, name)] as const);

  constructor(kernel: Kernel, plan: Plan, settings: ApplicationSettings, world: World, call: MeasuredCall) {
    super(kernel, plan, settings, world, call);
    const { client: reference = "" } = settings;
    const code = importedStudy(reference) as Partial<ClientCode> | undefined;
    if (typeof code?.client !== "function") throw new StudyCodeError(`${reference}: the study has no client`);
    this.code = { ...code, client: code.client };
    this.point = pointOf(reference);
    this.draw = createDraw(plan.seed).at("own-client");
  }

  /** A value that the client made up is no copy of the origin's. */
  protected override isCurrent(key: string, stored: string, atUs: number): boolean {
    const { value, version } = meaningOf(this, stored);
    return version !== null && value === version && this.data.outdatedUs(key, version, atUs) === 0;
  }

  override start(): void {
    super.start();
    try {
      this.state = this.kernel.inspect(() => this.code.state?.(this.point));
    } catch (error) {
      throw thrownBy("state", error);
    }
    for (const [name, original] of this.combinators) {
      const watched = (given: Iterable<unknown>): unknown =>
        Reflect.apply(original, Promise, [this.watchBranches(given)]);
      Reflect.set(Promise, name, watched);
    }
  }

  stop(): void {
    for (const [name, original] of this.combinators) Reflect.set(Promise, name, original);
  }

  override readonly request = (planned: PlanOperation, done: () => void): void => {
    const { kernel, plan } = this;
    const request = Object.assign(this.open(planned), { f: planned.f, calls: 0, queries: 0 });
    const end = (result: RequestResult): void => {
      if (request.returnUs < Infinity) return;
      kernel.cancel(timeout);
      this.closeWith(request, result);
      done();
    };
    const timeout = kernel.schedule(request.deadlineUs, LAST, WORLD_LANE, kernel.cause, () =>
      end({ ok: false, error: "deadline" }),
    );
    const draw = this.draw.at(planned.id);
    let drawCount = 0;
    let knowsKind = false;
    const kinds = new Set<string>();
    const client: StudyClient = {
      ...createClientCalls(this, request, kinds),
      request: {
        key: planned.key,
        get kind() {
          knowsKind = true;
          return planned.f as StudyClient["request"]["kind"];
        },
      },
      id: planned.client,
      machine: request.machine,
      machines: [...plan.cluster.machines],
      state: this.state,
      now: () => kernel.nowUs / 1000,
      random: () => draw.at(drawCount++).uniform("random"),
    };
    this.clientEvent = kernel.eventCount;
    const perform = async (): Promise<void> => {
      const result = checked(await this.code.client(client, this.point));
      if (result.ok && !knowsKind) requireKind(request, kinds);
      end(result);
    };
    perform().catch(this.fail);
  };

  resumeAt(atUs: number, cause: Cause, resume: () => void, isTimeout = false): Scheduled {
    const { kernel } = this;
    return kernel.schedule(atUs, isTimeout ? LAST : cause.hash, WORLD_LANE, cause, () => {
      this.clientEvent = kernel.eventCount;
      resume();
    });
  }

  /** Ends the run in an event of its own, which no `catch` of the client can intercept. */
  readonly fail = (error: unknown): void => {
    const { kernel } = this;
    const advised =
      error instanceof NondeterminismError
        ? new StudyCodeError(
            `the client used ${error.leaks[0]?.what} at ${error.leaks[0]?.where}: use client.now(), client.sleep() and client.random()`,
          )
        : thrownBy("the client", error);
    kernel.schedule(kernel.nowUs, NEXT, WORLD_LANE, kernel.cause, () => {
      throw advised;
    });
  };

  private watchBranches(given: Iterable<unknown>): Iterable<unknown> {
    if (this.kernel.eventCount !== this.clientEvent) return given;
    const branches = [...given];
    for (const branch of branches) if (branch instanceof Promise) branch.catch(this.fail);
    return branches;
  }

  private closeWith(request: Mutable<ApplicationRequest>, result: RequestResult): void {
    const { ok, key = request.key, value = null, isHit = value !== null, version = null, error } = result;
    request.returned = result;
    this.close(request, { error: ok ? null : (error ?? "failed") });
    if (!ok || request.kind !== "get") return;
    if (isHit) request.value = String(value);
    if (version !== null) request.staleUs = this.data.outdatedUs(key, version, request.callUs);
  }
}

function checked(result: unknown): RequestResult {
  if (typeof (Object(result) as Partial<RequestResult>).ok !== "boolean")
    throw new StudyCodeError(
      `the client returned ${shown(result)}: return a reply, or { ok: true } or { ok: false }`,
    );
  return result as RequestResult;
}

/**
 * A request counts as what the workload drew, so a client that only does the opposite would distort measures.
 */
function requireKind({ kind }: ApplicationRequest, called: ReadonlySet<string>): void {
  const [drawn, other] = kind === "get" ? ["read", "write"] : ["write", "read"];
  if (called.has(drawn) || !called.has(other)) return;
  throw new StudyCodeError(
    `the client made only ${other}s for a request that counts as a ${drawn}: set workload.mix, and follow client.request.kind`,
  );
}
