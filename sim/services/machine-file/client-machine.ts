/**
 * The simulated machine that sends client requests. It runs the machine file, and calls the `run` function of
 * each operation.
 */
import { hasRule, type Plan } from "../../engine/contract/plan.ts";
import type { OperationAnswer, OperationRequest } from "../../engine/contract/workload.ts";
import type { StartedInstance } from "../nodejs/start-instance.ts";
import { answerOf, answerOfError, unknownOutcome } from "./service-answer.ts";
import type { ServiceCall, ServiceSystem } from "./service-system.ts";

export interface ClientMachine {
  perform(request: OperationRequest, machine: string): Promise<OperationAnswer>;
  /** Settles all in-flight operations with an unknown outcome. */
  crashed(): void;
}

/** Performs a generated operation. Returns undefined if the operation is hand-written. */
export type Generated = (
  call: OperationRequest & ServiceCall,
  operations: object,
) => Promise<unknown> | undefined;

/** Clients time out this long before the harness's deadline, so that they report the timeout themselves. */
const EARLIER_MS = 1;
/** How long a client waits before it retries a failed `audit` read. */
const AGAIN_MS = { usual: 50, patient: 400 };

/**
 * Whether clients should retry slowly, which saves CPU time. During the faults they do so if the system has
 * quorums, because it rejects requests during each election. The final reads of a full plan retry quickly,
 * unless they are still failing after the plan's end time.
 */
export function areClientsPatient(plan: Plan, nowMs: number, hasQuorums: boolean): boolean {
  const { healMs, settleMs, endMs } = plan.phases;
  if (plan.progress !== undefined && nowMs > endMs) return true;
  return nowMs < healMs
    ? hasQuorums
    : nowMs >= settleMs && hasRule(plan, "ends-after-audit") && plan.progress === undefined;
}

export function createClientMachine(
  instance: StartedInstance,
  audit: string | undefined,
  generated?: Generated,
  isPatient = (): boolean => false,
): ClientMachine {
  const open = new Set<(answer: OperationAnswer) => void>();
  const { timers } = instance.machine;
  // Keep the client process alive while it is idle.
  instance.hold(1);

  const after = (delayMs: number, work: () => void): (() => void) => {
    const timer = timers.start("mono", timers.now().monoMs + delayMs, () => instance.enter(work));
    return () => timers.stop(timer);
  };

  async function ask(request: OperationRequest, machine: string, signal: AbortSignal) {
    const { f, key, input, user = 1 } = request;
    const { system } = (await instance.exports) as { readonly system: ServiceSystem };
    const output = generated?.({ ...request, machine, signal }, system.operations);
    if (output !== undefined) return answerOf(await output);
    const operation = system.operations[f];
    if (operation === undefined) throw new Error(`the system has no operation "${f}"`);
    return answerOf(await operation.run({ input, key, user, machine, signal }));
  }

  return {
    perform(request, machine) {
      return new Promise((resolve) => {
        const controller = new AbortController();
        let lastError = "";
        const settle = (answer: OperationAnswer): void => {
          if (!open.delete(settle)) return;
          cancelDeadline();
          resolve(answer);
        };
        const attempt = (): void => {
          void ask(request, machine, controller.signal)
            .catch(answerOfError)
            .then((answer) => {
              const isToRepeat = answer.result !== "ok" && request.f === audit;
              if (!isToRepeat) settle(answer);
              else if (open.has(settle)) {
                lastError = `; last error: ${answer.error}`;
                after(isPatient() ? AGAIN_MS.patient : AGAIN_MS.usual, attempt);
              }
            });
        };
        const cancelDeadline = after(request.deadlineMs - EARLIER_MS, () => {
          settle({
            ...unknownOutcome(`no answer within ${request.deadlineMs} ms${lastError}`),
            isTimedOut: true,
          });
          controller.abort();
        });
        open.add(settle);
        instance.enter(attempt);
      });
    },
    crashed() {
      for (const settle of open) settle(unknownOutcome("crashed"));
    },
  };
}
