import { operationCause } from "../kernel/cause.ts";
import { type Kernel, type Scheduled, WORLD_LANE } from "../kernel/kernel.ts";
import { REFUSED } from "../contract/history.ts";
import { hasRule, type Plan, type PlanOperation } from "../contract/plan.ts";
import type { OperationAnswer, Workload } from "../contract/workload.ts";
import type { Sent } from "../contract/host.ts";
import { drawTraffic } from "../plan/draw/draw-traffic.ts";
import { createAnchors } from "./anchors.ts";
import { type CallRecords, createCalls, type Servers } from "./calls.ts";
import { createMeasuredCalls, type Measuring } from "./measured-calls.ts";
import type { OriginRecord } from "../contract/application.ts";

/** How often a waiting client looks for a machine that is up. */
const POLL_US = 100_000;

/** The exponential backoff between the attempts of `insist`. */
const BACKOFF_US = { first: 50_000, max: 2_000_000 };

export interface Clients extends CallRecords {
  /** Schedules every operation of the plan. */
  start(): void;
  /** Calls an unscheduled operation now, even if its client has another one in progress. */
  readonly send: (operation: PlanOperation, machine: string) => Sent;
  /** Calls an operation of a leader term or a script now, and lists it in `added` with its actual time. */
  sendAdded(operation: PlanOperation, machine: string, done: (answer: OperationAnswer) => void): void;
  /**
   * Resumes the operations that are planned before `untilMs`, each delayed by `shiftMs`. In a plan with `progress`, clients wait
   * for this when the faults have ended, and again before the final reads. Until `endUs` they may catch up with the workload, or
   * retry a failed final read.
   */
  release(untilMs: number, shiftMs: number, endUs: number): void;
  /** Retries an operation on a machine until it succeeds, doubling the deadline each time. Gives up at `untilUs`. */
  insist(
    attempt: (id: string) => PlanOperation,
    id: string,
    machine: string,
    untilUs: number,
    done: (hasSucceeded: boolean) => void,
  ): void;
  /** Whether every client of the plan has finished, or waits for `release`. */
  readonly areIdle: () => boolean;
  /** The operations that were called and are not in the plan. */
  added(): readonly { readonly operation: PlanOperation; readonly machine: string }[];
  /** The ids of the operations that had to succeed. For a retried operation, this is its last attempt. */
  demanded(): ReadonlySet<string>;
  /** Moves the next scheduled operation forward to now. The final reads keep their times. */
  hurry(): void;
  /** The record of the application's queries to its origin database, or undefined if the plan has no application. */
  originRecord(): OriginRecord | undefined;
}

/**
 * Creates the clients. Each sends one operation at a time, at its planned time or when the previous one has ended. It calls its
 * own machine, or the next one that is up while its own is down. In an open loop, it does not wait for the previous operation.
 *
 * With the rule `waiting-clients`, a client waits while all machines are down, at most until the faults end. Its later operations
 * are then compressed evenly into the rest of the fault phase.
 */
export function createClients(
  kernel: Kernel,
  plan: Plan,
  workload: Workload,
  servers: Servers,
  measuring?: Measuring,
): Clients {
  const calls = createCalls(kernel, plan, workload, servers);
  const { call, chooseMachine, grantedUs, records } = calls;
  const callSystem = measuring && createMeasuredCalls(kernel, plan, calls, measuring);
  const application =
    measuring && callSystem && workload.createApplication?.(kernel, plan, measuring.world, callSystem);
  const callMeasured = application?.request ?? callSystem;
  /** The scheduled start of each client's next operation, by client index. */
  const upcoming: Scheduled[] = [];
  const homeMachines = new Map(plan.clients.map((client) => [client.id, client.machine]));

  const waitsUntilUs =
    measuring === undefined && hasRule(plan, "waiting-clients") ? Math.round(plan.phases.healMs * 1000) : 0;
  /**
   * Whether a success after a failure must be repeated. It may have succeeded only because the failed attempt still held a pool's
   * dead connection.
   */
  const confirmsRecovery = hasRule(plan, "confirmed-recovery");

  const added: { operation: PlanOperation; machine: string }[] = [];
  const demanded = new Set<string>();
  let released = {
    untilMs: plan.progress === undefined ? Infinity : plan.phases.healMs,
    shiftUs: 0,
    endUs: Infinity,
  };
  let paused: (() => void)[] = [];
  let busyCount = 0;
  const anchors = createAnchors(plan);

  /** @param machine default: the client's own machine, or the next one that is up */
  function insist(
    client: number | null,
    first: PlanOperation,
    attempt: (id: string) => PlanOperation,
    { machine, untilUs }: { readonly machine?: string; readonly untilUs: number },
    done: (hasSucceeded: boolean) => void,
  ): void {
    function sendAttempt(planned: PlanOperation, number: number, followsFailure: boolean): void {
      const nextUs = kernel.nowUs + Math.min(BACKOFF_US.max, BACKOFF_US.first << Math.min(number - 1, 10));
      const onResponse = ({ result, error }: OperationAnswer): void => {
        const hasSucceeded = result === "ok" || error === REFUSED;
        const atUs = Math.max(kernel.nowUs, nextUs);
        if (hasSucceeded ? !(followsFailure && confirmsRecovery) : atUs >= untilUs) {
          demanded.add(planned.id);
          return done(hasSucceeded);
        }
        const wantedUs = hasSucceeded ? grantedUs(planned) : Math.min(2 * grantedUs(planned), untilUs - atUs);
        const deadlineMs = Math.ceil(Math.max(grantedUs(first), wantedUs) / 1000);
        const retry = { ...attempt(`${first.id}~${number + 1}`), atMs: atUs / 1000, deadlineMs };
        added.push({ operation: retry, machine: machine ?? homeMachines.get(first.client) ?? "" });
        scheduleAt(atUs, retry, () => sendAttempt(retry, number + 1, !hasSucceeded));
      };
      call(client, planned, onResponse, machine);
    }
    sendAttempt(first, 1, false);
  }

  function scheduleAt(atUs: number, { id }: PlanOperation, work: () => void): Scheduled {
    const cause = operationCause(id);
    return kernel.schedule(atUs, cause.hash, WORLD_LANE, cause, work);
  }

  /** Calls an operation of the plan, and calls `done` when its client may send the next one. */
  function perform(client: number, planned: PlanOperation, done: () => void): void {
    if (callMeasured !== undefined && planned.atMs < plan.phases.settleMs) {
      if (plan.measurement === "closed-loop") return callMeasured(planned, done);
      busyCount++;
      callMeasured(planned, () => busyCount--);
      return done();
    }
    if (plan.progress === undefined) return call(client, planned, done);
    const { endUs } = released;
    if (planned.atMs < plan.phases.settleMs) return call(client, planned, done);
    // Retry only the audit read, because other operations are not safe to repeat.
    const untilUs = planned.f === workload.audit ? endUs : 0;
    insist(client, planned, (id) => ({ ...planned, id }), { untilUs }, done);
  }

  function runClient(
    client: number,
    listed: readonly PlanOperation[],
    drawn?: Iterator<PlanOperation, undefined>,
  ): void {
    let index = 0;
    const take = (): PlanOperation | undefined => drawn?.next().value ?? listed[index++];
    let next = take();
    /** Compresses the client's schedule after a wait: the time left, divided by the planned time left. */
    let pace = 1;
    function dueUs({ atMs }: PlanOperation): number {
      const atUs = Math.round(atMs * 1000);
      if (atMs >= plan.phases.healMs) return atUs + released.shiftUs;
      return atUs >= waitsUntilUs ? atUs : waitsUntilUs - Math.round((waitsUntilUs - atUs) * pace);
    }
    function callOrWait(planned: PlanOperation): void {
      const retryUs = kernel.nowUs + POLL_US;
      if (retryUs >= waitsUntilUs || chooseMachine(planned.client) !== null) {
        perform(client, planned, anchors === null ? scheduleNext : () => endAnchored(planned));
        return;
      }
      pace = (waitsUntilUs - retryUs) / (waitsUntilUs - Math.round(planned.atMs * 1000));
      kernel.schedule(retryUs, kernel.cause.hash, WORLD_LANE, kernel.cause, () => callOrWait(planned));
    }
    function endAnchored({ id }: PlanOperation): void {
      anchors?.end(id, kernel.nowUs);
      scheduleNext();
    }
    function scheduleNext(): void {
      const isBeforeFinalReads = (): boolean => (next?.atMs ?? Infinity) < plan.phases.settleMs;
      while (kernel.nowUs > released.endUs && isBeforeFinalReads()) next = take();
      const planned = next;
      if (planned === undefined || planned.atMs >= released.untilMs) {
        busyCount--;
        if (planned !== undefined) paused.push(resume);
        return;
      }
      const anchoredUs = anchors === null ? 0 : anchors.earliestUs(planned, resume);
      if (anchoredUs === null) {
        busyCount--;
        return;
      }
      next = take();
      const earliestUs =
        planned.afterMs === undefined ? 0 : kernel.nowUs + Math.round(planned.afterMs * 1000);
      upcoming[client] = scheduleAt(Math.max(dueUs(planned), earliestUs, anchoredUs), planned, () =>
        callOrWait(planned),
      );
    }
    function resume(): void {
      busyCount++;
      scheduleNext();
    }
    resume();
  }

  return {
    ...records,
    machineCrashed(machine) {
      application?.machineCrashed(machine);
      records.machineCrashed(machine);
    },
    originRecord: () => application?.record(),
    start() {
      application?.start();
      const byClient = new Map<string, PlanOperation[]>(plan.clients.map((client) => [client.id, []]));
      for (const operation of plan.operations)
        if (operation.during === undefined) byClient.get(operation.client)?.push(operation);
      const traffic = drawTraffic(plan, workload);
      plan.clients.forEach(({ id }, client) => {
        runClient(
          client,
          (byClient.get(id) ?? []).sort((a, b) => a.atMs - b.atMs),
          traffic.get(id),
        );
      });
    },
    send(planned, machine) {
      const sent: Sent = { ended: null };
      const done = (answer: OperationAnswer): void => void (sent.ended = { answer, atUs: kernel.nowUs });
      scheduleAt(kernel.nowUs, planned, () => call(null, planned, done, machine));
      return sent;
    },
    sendAdded(planned, machine, done) {
      const operation = { ...planned, atMs: kernel.nowUs / 1000 };
      added.push({ operation, machine });
      busyCount++;
      const onResponse = (answer: OperationAnswer): void => {
        busyCount--;
        done(answer);
      };
      scheduleAt(kernel.nowUs, operation, () => call(null, operation, onResponse, machine));
    },
    release(untilMs, shiftMs, endUs) {
      const waiting = paused;
      [released, paused] = [{ untilMs, shiftUs: Math.round(shiftMs * 1000), endUs }, []];
      for (const resume of waiting) resume();
    },
    insist(attempt, id, machine, untilUs, done) {
      const first = { ...attempt(id), atMs: kernel.nowUs / 1000 };
      added.push({ operation: first, machine });
      scheduleAt(kernel.nowUs, first, () => insist(null, first, attempt, { machine, untilUs }, done));
    },
    areIdle: () => busyCount === 0 && application?.isIdle() !== false,
    added: () => added,
    demanded: () => demanded,
    hurry() {
      const [next] = upcoming
        .filter(({ due }) => due > kernel.nowUs && due < plan.phases.healMs * 1000)
        .sort((a, b) => a.due - b.due);
      if (next !== undefined) kernel.reschedule(next, kernel.nowUs);
    },
  };
}
