import { setTimeout as sleep } from "node:timers/promises";
import type { OperationAnswer, OperationRequest } from "../../engine/contract/workload.ts";
import { answerOf, answerOfError, unknownOutcome } from "../machine-file/service-answer.ts";
import type { ServiceSystem } from "../machine-file/service-system.ts";
import type { ProgramLink } from "./network.ts";

/** How soon a client asks again that only looks. */
const AGAIN_MS = 50;

/** Does the operations of clients, each with the function that the system's file has for it. */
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
  async function ask(): Promise<OperationAnswer> {
    for (;;) {
      const answer = await Promise.resolve()
        .then(() => system.operations[f]?.run({ input, key, machine, signal }))
        .then(answerOf)
        .catch(answerOfError);
      // A client that only looks may ask again, as after a broken connection.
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
  // It is told to end when there is an answer.
  late.catch(() => {});
  const answer = await Promise.race([ask(), late]);
  controller.abort();
  return answer;
}
