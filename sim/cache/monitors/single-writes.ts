import { isAsk, readAnswer, readAsk } from "../../../src/policies/primary/messages.ts";
import type { DataRequest, ReplyMessage } from "../../../src/base/messages.ts";

/** Watches what a primary says of the writes that it is asked for. */
export interface SingleWriteWatch {
  said(from: string, request: DataRequest, reply: ReplyMessage): void;
}

/** However often it is asked for a write, it carries it out once, and always says the same of it. No two writes have one version. */
export function watchSingleWrites(self: string, report: (contradiction: string) => void): SingleWriteWatch {
  /** By write: what was said of it. */
  const answers = new Map<string, string>();
  /** By key and version. */
  const writes = new Map<string, string>();

  return {
    said(from, request, reply) {
      if (request.type !== "policy" || reply.type !== "policy-reply" || !isAsk(request.kind)) return;
      const { kind, key, incarnation } = request;
      const asked = readAsk(request);
      const answer = readAnswer(reply);
      if (kind === "get" || asked === null || answer === null) return;
      // It has not decided about the write.
      if (answer.outcome === "elsewhere" || answer.outcome === "unknown") return;
      const write = `the ${kind} ${asked.number} of "${key}" by ${from} in life ${incarnation}`;
      const said = "version" in answer ? `${answer.outcome} ${answer.version}` : answer.outcome;
      const before = answers.get(write) ?? said;
      answers.set(write, said);
      if (before !== said) report(`${self} said "${said}" of ${write}, and had said "${before}"`);
      if (answer.outcome !== "done") return;
      const version = `${answer.version} ${key}`;
      const other = writes.get(version) ?? write;
      writes.set(version, write);
      if (other !== write) report(`${self} said "${said}" of ${write}, and that was ${other}`);
    },
  };
}
