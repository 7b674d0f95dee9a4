import { operationCause } from "../kernel/cause.ts";
import { type Kernel, type Scheduled, WORLD_LANE } from "../kernel/kernel.ts";
import { type Operation, REFUSED } from "../contract/history.ts";
import type { Load } from "../contract/invariant.ts";
import { hasRule, type Plan, type PlanOperation } from "../contract/plan.ts";
import type { SystemNode } from "../contract/system.ts";
import type { OperationAnswer, OperationRequest, Workload } from "../contract/workload.ts";
import { plainClientSide } from "./plain-client-side.ts";
import type { Driver, Sent } from "../contract/trials.ts";

/**
 * How long after the deadline a client waits for an answer before it gives up. An answer in this time counts
 * as late, not as missing.
 */
export const CLIENT_PATIENCE_MS = 50;

const REFUSAL: OperationAnswer = { result: "fail", error: "refused" };

/** How often a waiting client looks for a machine that is up. */
const RETRY_US = 100_000;

/** A client that insists begins its next attempt so long after the last, and then ever later. */
const AGAIN_US = { first: 50_000, max: 2_000_000 };

/** What clients need from the machines. */
export interface Servers {
  /** The system running on a machine, or null while the machine is down. */
  node(machine: string): SystemNode | null;
  /** Runs a function on a machine that is up, as soon as it is free. */
  enter(machine: string, work: () => void, request: OperationRequest): void;
  /** The system on that machine has answered. */
  answered?(machine: string, answer: OperationAnswer): void;
  /**
   * True if nobody knows when a machine takes up a request. An answer that comes after the client has given up
   * then shows that it was before.
   */
  readonly areOutside: boolean;
  /** Reports an error that the system threw where it must not throw. */
  failed(machine: string, error: unknown): void;
}

interface OpenOperation {
  readonly planned: PlanOperation;
  readonly machine: string;
  readonly callUs: number;
  /**
   * When the machine began to work on it, if later than the call. This may be unknown when the client gives
   * up.
   */
  takenUs: number | undefined;
  readonly request: OperationRequest;
  settle(answer: OperationAnswer): void;
}

type Recorded = { -readonly [K in keyof Operation]: Operation[K] };

export interface Clients {
  /** Schedules every operation of the plan. */
  start(): void;
  /** Calls an operation that the plan has no time for, whatever else its client has open. */
  readonly send: Driver["send"];
  /**
   * Lets clients go on with the operations that are planned before `untilMs`, each later by `shiftMs`. In a plan with `progress`, they
   * wait for this when the faults have ended, and again before the final reads. Until `endUs` they catch up with the workload,
   * or repeat a final read that fails.
   */
  release(untilMs: number, shiftMs: number, endUs: number): void;
  /** Calls an operation on a machine until it succeeds, each time with twice the deadline, and gives up at `untilUs`. */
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
  /** The ids of the operations that had to succeed: of those that were repeated, the last attempt. */
  demanded(): ReadonlySet<string>;
  /** The idle client whose operation is next calls it now. The final reads keep their times. */
  hurry(): void;
  /**
   * Ends the open operations of a machine that has crashed. Their results are indeterminate if they may have
   * had an effect.
   */
  machineCrashed(machine: string): void;
  hasEnded(operation: string): boolean;
  /** What the clients saw, in the order of the calls. Operations that are still open end with the run. */
  history(): Operation[];
  /** The calls of the clients' loaders. */
  loads(): readonly Load[];
}

/**
 * Creates the clients. Each sends one operation at a time, at its planned time or when the one before has
 * ended. It calls its own machine, or, while that is down, the next one that is up.
 *
 * With `waiting-clients`, a client waits while all machines are down, until the faults end. Its later operations keep their
 * relative distances, in the time that is left until then.
 */
export function createClients(kernel: Kernel, plan: Plan, workload: Workload, servers: Servers): Clients {
  const grantedUs = ({ deadlineMs = plan.deadlineMs }: PlanOperation): number =>
    Math.round(deadlineMs * 1000);
  const finished: Recorded[] = [];
  /** By client. Each has at most one open operation. */
  const open: (OpenOperation | null)[] = plan.clients.map(() => null);
  /** By client: the start of its next operation. */
  const upcoming: Scheduled[] = [];
  const side = workload.clients?.(plan.operations, () => kernel.nowUs) ?? plainClientSide;
  const home = new Map(plan.clients.map((client) => [client.id, client.machine]));

  const waitsUntilUs = hasRule(plan, "waiting-clients") ? Math.round(plan.phases.healMs * 1000) : 0;

  const added: { operation: PlanOperation; machine: string }[] = [];
  const demanded = new Set<string>();
  let released = {
    untilMs: plan.progress === undefined ? Infinity : plan.phases.healMs,
    shiftUs: 0,
    endUs: Infinity,
  };
  let held: (() => void)[] = [];
  let busyCount = 0;

  function chooseMachine(client: string): string | null {
    const { machines } = plan.cluster;
    const first = machines.indexOf(home.get(client) ?? "");
    for (let step = 0; step < machines.length; step++) {
      const machine = machines[(first + step) % machines.length] as string;
      if (servers.node(machine) !== null) return machine;
    }
    return null;
  }

  function record(
    planned: PlanOperation,
    machine: string,
    callUs: number,
    returnUs: number,
    answer: OperationAnswer,
    { takenUs, request }: Partial<Pick<OpenOperation, "takenUs" | "request">> = {},
  ): Recorded {
    const { id, client, f, key, input = null } = planned;
    const view = side.recorded(planned, answer, request ?? null);
    const recorded = Object.assign({ id, client, machine, f, key, input }, view) as Recorded;
    recorded.callUs = callUs;
    recorded.returnUs = returnUs;
    recorded.deadlineUs = callUs + grantedUs(planned);
    recorded.result = answer.result;
    recorded.error = answer.error;
    if (takenUs !== undefined) recorded.takenUs = takenUs;
    finished.push(recorded);
    return recorded;
  }

  function call(
    client: number,
    planned: PlanOperation,
    done: (answer: OperationAnswer) => void,
    machine = chooseMachine(planned.client),
  ): void {
    const callUs = kernel.nowUs;
    const node = machine === null ? null : servers.node(machine);
    const { cause } = kernel;
    if (kernel.isTracing) {
      kernel.trace("client.call", machine, {
        id: planned.id,
        client: planned.client,
        ...side.traceCall(planned),
      });
    }
    if (machine === null || node === null) {
      record(planned, "none", callUs, callUs, REFUSAL);
      done(REFUSAL);
      return;
    }

    let recorded: Recorded | null = null;
    const givesUp = kernel.schedule(
      callUs + grantedUs(planned) + CLIENT_PATIENCE_MS * 1000,
      0,
      WORLD_LANE,
      cause,
      () => operation.settle(unanswered("deadline")),
    );
    const { f, key, input = null, deadlineMs = plan.deadlineMs, user } = planned;
    const plain = user === undefined ? { f, key, input, deadlineMs } : { f, key, input, deadlineMs, user };
    const request = side.request(planned, plain, machine, notedLate);
    const operation: OpenOperation = {
      planned,
      machine,
      callUs,
      takenUs: undefined,
      request,
      settle(answer) {
        if (recorded !== null) {
          if (servers.areOutside) notedLate();
          return;
        }
        open[client] = null;
        kernel.cancel(givesUp);
        if (kernel.isTracing) {
          kernel.trace("client.return", machine, { id: planned.id, ...side.traceAnswer(answer) });
        }
        side.answered(planned, answer);
        recorded = record(planned, machine, callUs, kernel.nowUs, answer, operation);
        done(answer);
      },
    };
    open[client] = operation;
    /** The client has given up, but the machine does not know this and still performs the operation. */
    function notedLate(): void {
      if (recorded !== null) recorded.takenUs = kernel.nowUs;
    }
    servers.enter(
      machine,
      () => {
        if (kernel.nowUs > callUs) {
          operation.takenUs = kernel.nowUs;
          notedLate();
        }
        node.perform(request).then(
          (answer) => {
            servers.answered?.(machine, answer);
            operation.settle(answer);
          },
          (error: unknown) => {
            servers.failed(machine, error);
            operation.settle(unanswered(`threw: ${String(error)}`));
          },
        );
      },
      request,
    );
  }

  /** @param machine default: that of the client, or the next one that is up */
  function insist(
    client: number,
    first: PlanOperation,
    attempt: (id: string) => PlanOperation,
    { machine, untilUs }: { readonly machine?: string; readonly untilUs: number },
    done: (hasSucceeded: boolean) => void,
  ): void {
    function ask(planned: PlanOperation, number: number): void {
      const nextUs = kernel.nowUs + Math.min(AGAIN_US.max, AGAIN_US.first << Math.min(number - 1, 10));
      const answered = ({ result, error }: OperationAnswer): void => {
        const hasSucceeded = result === "ok" || error === REFUSED;
        const atUs = Math.max(kernel.nowUs, nextUs);
        if (hasSucceeded || atUs >= untilUs) {
          demanded.add(planned.id);
          return done(hasSucceeded);
        }
        const deadlineMs = Math.ceil(
          Math.max(grantedUs(first), Math.min(2 * grantedUs(planned), untilUs - atUs)) / 1000,
        );
        const again = { ...attempt(`${first.id}~${number + 1}`), atMs: atUs / 1000, deadlineMs };
        added.push({ operation: again, machine: machine ?? home.get(first.client) ?? "" });
        at(atUs, again, () => ask(again, number + 1));
      };
      call(client, planned, answered, machine);
    }
    ask(first, 1);
  }

  function at(atUs: number, { id }: PlanOperation, work: () => void): Scheduled {
    const cause = operationCause(id);
    return kernel.schedule(atUs, cause.hash, WORLD_LANE, cause, work);
  }

  /** Calls an operation of the plan. */
  function perform(client: number, planned: PlanOperation, done: () => void): void {
    if (plan.progress === undefined) return call(client, planned, done);
    const { endUs } = released;
    if (planned.atMs < plan.phases.settleMs) return call(client, planned, done);
    // Only a read can be repeated without harm.
    const untilUs = planned.f === workload.audit ? endUs : 0;
    insist(client, planned, (id) => ({ ...planned, id }), { untilUs }, done);
  }

  function runClient(client: number, operations: readonly PlanOperation[]): void {
    let next = 0;
    /** The time that was left after the client's last wait, as a share of what the plan had left. */
    let pace = 1;
    function dueUs({ atMs }: PlanOperation): number {
      const atUs = Math.round(atMs * 1000);
      if (atMs >= plan.phases.healMs) return atUs + released.shiftUs;
      return atUs >= waitsUntilUs ? atUs : waitsUntilUs - Math.round((waitsUntilUs - atUs) * pace);
    }
    function callOrWait(planned: PlanOperation): void {
      const retryUs = kernel.nowUs + RETRY_US;
      if (retryUs >= waitsUntilUs || chooseMachine(planned.client) !== null) {
        perform(client, planned, arm);
        return;
      }
      pace = (waitsUntilUs - retryUs) / (waitsUntilUs - Math.round(planned.atMs * 1000));
      kernel.schedule(retryUs, kernel.cause.hash, WORLD_LANE, kernel.cause, () => callOrWait(planned));
    }
    function arm(): void {
      const isLeft = (): boolean => (operations[next]?.atMs ?? Infinity) < plan.phases.settleMs;
      while (kernel.nowUs > released.endUs && isLeft()) next++;
      const planned = operations[next];
      if (planned === undefined || planned.atMs >= released.untilMs) {
        busyCount--;
        if (planned !== undefined) held.push(resume);
        return;
      }
      next++;
      const earliestUs =
        planned.afterMs === undefined ? 0 : kernel.nowUs + Math.round(planned.afterMs * 1000);
      upcoming[client] = at(Math.max(dueUs(planned), earliestUs), planned, () => callOrWait(planned));
    }
    function resume(): void {
      busyCount++;
      arm();
    }
    resume();
  }

  return {
    start() {
      const byClient = new Map<string, PlanOperation[]>(plan.clients.map((client) => [client.id, []]));
      for (const operation of plan.operations) byClient.get(operation.client)?.push(operation);
      plan.clients.forEach(({ id }, client) => {
        runClient(
          client,
          (byClient.get(id) ?? []).sort((a, b) => a.atMs - b.atMs),
        );
      });
    },
    send(planned, machine) {
      const sent: Sent = { ended: null };
      const done = (answer: OperationAnswer): void => void (sent.ended = { answer, atUs: kernel.nowUs });
      at(kernel.nowUs, planned, () => call(open.length, planned, done, machine));
      return sent;
    },
    release(untilMs, shiftMs, endUs) {
      const waiting = held;
      [released, held] = [{ untilMs, shiftUs: Math.round(shiftMs * 1000), endUs }, []];
      for (const resume of waiting) resume();
    },
    insist(attempt, id, machine, untilUs, done) {
      const first = { ...attempt(id), atMs: kernel.nowUs / 1000 };
      added.push({ operation: first, machine });
      at(kernel.nowUs, first, () => insist(open.length, first, attempt, { machine, untilUs }, done));
    },
    areIdle: () => busyCount === 0,
    added: () => added,
    demanded: () => demanded,
    hurry() {
      const [next] = upcoming
        .filter(({ due }) => due > kernel.nowUs && due < plan.phases.healMs * 1000)
        .sort((a, b) => a.due - b.due);
      if (next !== undefined) kernel.reschedule(next, kernel.nowUs);
    },
    machineCrashed(machine) {
      for (const operation of open) {
        if (operation?.machine === machine) operation.settle(unanswered("crashed"));
      }
      side.machineCrashed(machine);
    },
    hasEnded: (operation) => finished.some(({ id }) => id === operation),
    history() {
      for (const operation of open) {
        if (operation === null) continue;
        const { planned, machine, callUs } = operation;
        record(planned, machine, callUs, Number.POSITIVE_INFINITY, unanswered("open"), operation);
      }
      open.fill(null);
      return finished.sort((a, b) => a.callUs - b.callUs || compareText(a.id, b.id));
    },
    loads: () => side.loads(),
  };
}

/** The answer to record for an operation that got none. */
function unanswered(error: string): OperationAnswer {
  return { result: "indeterminate", error };
}

function compareText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
