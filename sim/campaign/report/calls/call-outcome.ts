import type { Call } from "../../../engine/contract/call.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import { span } from "../text/units.ts";

const ANSWER_LENGTH_MAX = 80;
const SLOW_US = 250_000;

export const isRemote = ({ protocol }: Call): boolean =>
  protocol === "http" || protocol === "http2" || protocol === "grpc";

export const hasFailed = ({ fate, answer }: Call): boolean =>
  (fate !== "answered" && fate !== "delivered") || answer?.isError === true;

export function outcomeText(call: Call): string {
  const { from, to, answer, problem, sentAt, receivedAt, answeredAt, endedAt } = call;
  const said = shortened(answer?.summary ?? "", ANSWER_LENGTH_MAX);
  const tookUs = (endedAt ?? sentAt).timeUs - sentAt.timeUs;
  const after = tookUs < SLOW_US ? "" : `, after ${span(tookUs / 1000)}`;
  const unanswered =
    call.kind === "connect"
      ? "no connection"
      : receivedAt === null
        ? `${to} never read it`
        : `${to} read it and did not answer`;
  const progress =
    answer === null ? unanswered : `${to} ${answeredAt === null ? "began to answer" : "answered"} ${said}`;
  switch (call.fate) {
    case "answered":
      return said + after;
    case "delivered":
      return `delivered${after}`;
    case "late": {
      const lateUs = (answeredAt?.timeUs ?? 0) - (endedAt?.timeUs ?? 0);
      return lateUs > 0
        ? `${progress}, ${span(lateUs / 1000)} after ${from} gave up`
        : `${progress}, but ${from} gave up before reading that`;
    }
    case "reset":
      return `${progress}; ${from} got ${problem ?? "a closed connection"}${after}`;
    case "crashed":
      return `${progress}; ${from} went down while it waited`;
    case "refused":
      return problem ?? "refused";
    case "lost":
      return answer === null ? progress : `${progress}; ${from} never read that`;
    case "abandoned":
    case "open":
      return progress;
  }
}
