import { setTimeout as sleep } from "node:timers/promises";
import type { OperationAnswer, OperationRequest } from "../../engine/contract/workload.ts";
import { answerOf, answerOfError, unknownOutcome } from "../machine-file/service-answer.ts";
import type { ServiceSystem } from "../machine-file/service-system.ts";
import type { ProgramLink } from "./network.ts";

/** The delay before the final read of the system's state (the audit) is retried after a failure. */
const AGAIN_MS = 50;

/**
 * Performs the client operations that the simulator requests, by calling the functions in
 * `system.operations`.
 */
export function serveClients(link: ProgramLink, system: ServiceSystem): void {
  link.onPerform = ({ id, request, machine }) => {
    void perform(system, request, machine).then((answer) => link.send({ kind: "answer", id, answer }));
  };
}

async function perform(
  system: ServiceSystem,
  { f, key, input, deadlineMs }: OperationRequest,
  machine: string,
): Promise<OperationAnswer> {
  const controller = new AbortController();
  const { signal } = controller;
  let lastError = "";
  async function attempt(): Promise<OperationAnswer> {
    for (;;) {
      const answer = await Promise.resolve()
        .then(() => system.operations[f]?.run({ input, key, machine, signal }))
        .then(answerOf)
        .catch(answerOfError);
      // Retry only the audit, the final read of the system's state, since repeating a read is safe.
      if (answer.result === "ok" || f !== system.audit || signal.aborted) return answer;
      lastError = `; last error: ${answer.error}`;
      await sleep(AGAIN_MS);
    }
  }
  async function giveUp(): Promise<OperationAnswer> {
    await sleep(deadlineMs, undefined, { signal });
    return unknownOutcome(`no answer within ${deadlineMs} ms${lastError}`);
  }
  const late = giveUp();
  // Ignore the rejection that occurs when a response arrives and aborts the timeout.
  late.catch(() => {});
  const answer = await Promise.race([attempt(), late]);
  controller.abort();
  return answer;
}
