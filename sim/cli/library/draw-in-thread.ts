/**
 * Draws a plan for a policy file, whose declarations decide which faults the plan may have. A module can only
 * be imported asynchronously, and `drawPlan` returns at once. So another thread imports the file and draws
 * the plan, while this one waits.
 */
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from "node:worker_threads";
import type { Plan } from "../../engine/contract/plan.ts";
import type { SubjectGuarantees } from "../../engine/contract/system.ts";
import { builtModule } from "../../engine/files/package-files.ts";
import type { Scenario } from "../../engine/plan/scenario/scenario.ts";

export interface DrawRequest extends Pick<Plan, "seed" | "system" | "policy"> {
  /** If the scenario is omitted, the thread responds with the policy's declarations instead of a plan. */
  readonly scenario?: Scenario;
  readonly invariants: readonly string[];
}

const WAIT_MS_MAX = 120_000;

let thread: { readonly port: MessagePort; readonly isDone: Int32Array } | undefined;

/** Returns null if the file cannot be loaded. @throws RangeError if the plan cannot be drawn */
export function drawInThread(request: Required<DrawRequest>): Plan | null {
  return askThread(request) as Plan | null;
}

/** Returns what the policy declares, without its functions, or null if the file cannot be loaded. */
export function declarationsInThread(request: Omit<DrawRequest, "scenario">): SubjectGuarantees | null {
  return askThread(request) as SubjectGuarantees | null;
}

function askThread(request: DrawRequest): unknown {
  if (thread === undefined) {
    const { port1, port2: port } = new MessageChannel();
    const isDone = new Int32Array(new SharedArrayBuffer(4));
    new Worker(builtModule("draw-thread"), {
      workerData: { port, isDone },
      transferList: [port],
      execArgv: [],
    }).unref();
    thread = { port: port1, isDone };
  }
  const { port, isDone } = thread;
  Atomics.store(isDone, 0, 0);
  port.postMessage(request);
  if (Atomics.wait(isDone, 0, 0, WAIT_MS_MAX) === "timed-out") {
    thread = undefined;
    throw new RangeError(`${request.policy}: it did not finish loading within ${WAIT_MS_MAX / 1000} s`);
  }
  const result: unknown = receiveMessageOnPort(port)?.message;
  if (typeof result === "string") throw new RangeError(result);
  return result;
}
