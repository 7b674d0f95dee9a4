/** Sends individual client calls to machines, waits for a response or a timeout, and records each call in the history. */
import { type Kernel, WORLD_LANE } from "../kernel/kernel.ts";
import { compareTexts } from "../kernel/collections.ts";
import type { Operation, TieRanks } from "../contract/history.ts";
import type { Load } from "../contract/invariant.ts";
import type { Plan, PlanOperation } from "../contract/plan.ts";
import type { SystemNode } from "../contract/system-node.ts";
import type { OperationAnswer, OperationRequest, Workload } from "../contract/workload.ts";
import { plainClientSide } from "./plain-client-side.ts";

/** How long past its deadline a client waits before it gives up. A response within this time counts as late, not as missing. */
export const CLIENT_PATIENCE_MS = 50;

const REFUSAL: OperationAnswer = { result: "fail", error: "refused" };

/** The interface through which clients reach the machines. */
export interface Servers {
  /** The system running on a machine, or null while the machine is down. */
  node(machine: string): SystemNode | null;
  /** Runs a function on a machine that is up, as soon as it is free. */
  enter(machine: string, work: () => void, request: OperationRequest): void;
  /** Called when the system on a machine has produced a response. */
  answered?(machine: string, answer: OperationAnswer): void;
  /**
   * True if the servers are outside the simulation, so it is unknown when they start on a request. If a response arrives after
   * the client has given up, its arrival time is used as the latest possible start.
   */
  readonly areOutside: boolean;
  /** Called after a client has received a successful result. */
  succeeded?(machine: string): void;
  /** Reports an error that the system threw where it must not throw. */
  failed(machine: string, error: unknown): void;
}

interface OpenOperation {
  readonly planned: PlanOperation;
  readonly session: string;
  readonly machine: string;
  readonly callUs: number;
  /**
   * When the machine began to work on the operation, if that was later than the call. It may still be unknown when the client
   * gives up.
   */
  takenUs: number | undefined;
  readonly request: OperationRequest;
  settle(answer: OperationAnswer): void;
}

export type Recorded = { -readonly [K in keyof Operation]: Operation[K] };

/** The recorded results of all client calls. */
export interface CallRecords {
  /**
   * Ends the open operations of a machine that has crashed. Their results are indeterminate if they may have
   * had an effect.
   */
  machineCrashed(machine: string): void;
  hasEnded(operation: string): boolean;
  /** When each response came that arrived after its client had given up, by operation id. */
  readonly lateAnswersUs: ReadonlyMap<string, number>;
  readonly tieRanks: TieRanks;
  /** Returns the operations in the order of their calls. Those still in progress are recorded as indeterminate. */
  history(): Operation[];
  /** The calls that the system made to the clients' loader functions. */
  loads(): readonly Load[];
}

export interface Calls {
  /**
   * Sends an operation now, and calls `done` when it ends.
   *
   * @param client the client's index in the plan, or null for a call that may overlap the client's other calls
   * @param machine default: `chooseMachine`. With null, the call is rejected
   * @param session the client name to record in the history. Default: the operation's client
   */
  readonly call: (
    client: number | null,
    planned: PlanOperation,
    done: (answer: OperationAnswer, recorded: Recorded) => void,
    machine?: string | null,
    session?: string,
  ) => void;
  /** The client's own machine, or, while that is down, the next one that is up. */
  readonly chooseMachine: (client: string) => string | null;
  readonly grantedUs: (planned: PlanOperation) => number;
  readonly records: CallRecords;
}

export function createCalls(kernel: Kernel, plan: Plan, workload: Workload, servers: Servers): Calls {
  const grantedUs = ({ deadlineMs = plan.deadlineMs }: PlanOperation): number =>
    Math.round(deadlineMs * 1000);
  const finished: Recorded[] = [];
  const lateAnswersUs = new Map<string, number>();
  const tieRanks = { calls: new Map<string, number>(), returns: new Map<string, number>() };
  /** The time of the latest response, and how many responses came at that time. */
  const latest = { atUs: -1, count: 0 };
  /** The operation in progress for each client index. A client has at most one. */
  const open: (OpenOperation | null)[] = plan.clients.map(() => null);
  /** The operations in progress that were called without a client index, in the order of their calls. */
  const overlapping = new Set<OpenOperation>();
  const side = workload.clients?.(plan.operations, () => kernel.nowUs) ?? plainClientSide;
  const home = new Map(plan.clients.map((client) => [client.id, client.machine]));

  function chooseMachine(client: string): string | null {
    const { machines } = plan.cluster;
    const first = machines.indexOf(home.get(client) ?? "");
    for (let step = 0; step < machines.length; step++) {
      const machine = machines[(first + step) % machines.length] as string;
      if (servers.node(machine) !== null) return machine;
    }
    return null;
  }

  function rankResponse(id: string): void {
    if (latest.atUs === kernel.nowUs) tieRanks.returns.set(id, latest.count);
    else latest.count = 0;
    latest.atUs = kernel.nowUs;
    latest.count++;
  }

  function record(
    planned: PlanOperation,
    machine: string,
    callUs: number,
    returnUs: number,
    answer: OperationAnswer,
    { takenUs, request, session: client = planned.client }: Partial<OpenOperation>,
  ): Recorded {
    const { id, f, key, input = null } = planned;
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
    place: number | null,
    planned: PlanOperation,
    done: (answer: OperationAnswer, recorded: Recorded) => void,
    machine = chooseMachine(planned.client),
    session = planned.client,
  ): void {
    const callUs = kernel.nowUs;
    const node = machine === null ? null : servers.node(machine);
    const { cause } = kernel;
    if (kernel.isTracing) {
      kernel.trace("client.call", machine, {
        id: planned.id,
        client: session,
        ...side.traceCall(planned),
      });
    }
    if (machine === null || node === null) {
      done(REFUSAL, record(planned, "none", callUs, callUs, REFUSAL, { session }));
      return;
    }

    if (latest.atUs === callUs) tieRanks.calls.set(planned.id, latest.count);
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
      session,
      machine,
      callUs,
      takenUs: undefined,
      request,
      settle(answer) {
        if (recorded !== null) {
          lateAnswersUs.set(planned.id, kernel.nowUs);
          if (servers.areOutside) notedLate();
          return;
        }
        if (place === null) overlapping.delete(operation);
        else open[place] = null;
        kernel.cancel(givesUp);
        if (kernel.isTracing) {
          kernel.trace("client.return", machine, { id: planned.id, ...side.traceAnswer(answer) });
        }
        side.answered(planned, answer);
        rankResponse(planned.id);
        recorded = record(planned, machine, callUs, kernel.nowUs, answer, operation);
        done(answer, recorded);
      },
    };
    if (place === null) overlapping.add(operation);
    else open[place] = operation;
    /**
     * Records when the machine starts on an operation whose client has already given up. The machine cannot know that, and
     * performs it.
     */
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
            if (answer.result === "ok") servers.succeeded?.(machine);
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

  const records: CallRecords = {
    machineCrashed(machine) {
      for (const operation of [...open, ...overlapping]) {
        if (operation?.machine === machine) operation.settle(unanswered("crashed"));
      }
      side.machineCrashed(machine);
    },
    hasEnded: (operation) => finished.some(({ id }) => id === operation),
    history() {
      for (const operation of [...open, ...overlapping]) {
        if (operation === null) continue;
        const { planned, machine, callUs } = operation;
        record(planned, machine, callUs, Number.POSITIVE_INFINITY, unanswered("open"), operation);
      }
      open.fill(null);
      overlapping.clear();
      const background = side.backgroundOperations?.(finished) ?? [];
      const all: Operation[] = background.length === 0 ? finished : [...finished, ...background];
      return all.sort((a, b) => a.callUs - b.callUs || compareTexts(a.id, b.id));
    },
    lateAnswersUs,
    tieRanks,
    loads: () => side.loads(),
  };
  return { call, chooseMachine, grantedUs, records };
}

/** The result to record for an operation that received no response. */
function unanswered(error: string): OperationAnswer {
  return { result: "indeterminate", error };
}
