/** Finds the calls with which a worker asks for work again and again, and gets none. */
import type { Call } from "../../../../engine/contract/call.ts";
import { CLIENTS } from "../../../../engine/contract/program-steps.ts";
import { groupBy } from "../../../../engine/kernel/collections.ts";

const REPEATS_MIN = 3;
/** Also a list of nothing but zeros and nulls, as the scripts of job queues return it. */
const NOTHING =
  /^(?:no rows|(?:UPDATE|DELETE) 0|OK, 0 affected|(?:nil|null|0|[\s[\],"])*)$|^204\b|"n":0\b|"value":null/;

export function idlePolls(calls: readonly Call[]): ReadonlySet<Call> {
  /** A worker that a request has woken goes on under its name. */
  const isAwaited = ({ parent, sentAt }: Call): boolean =>
    parent !== null && sentAt.order < (calls[parent]?.answeredAt?.order ?? Infinity);
  const empty = calls.filter(
    (call) =>
      call.from !== CLIENTS &&
      call.fate === "answered" &&
      !isAwaited(call) &&
      NOTHING.test(call.answer?.summary ?? "-"),
  );
  const kinds = groupBy(empty, ({ from, to, kind }) => `${from} ${to} ${kind}`);
  const polls = new Set([...kinds.values()].filter(({ length }) => length >= REPEATS_MIN).flat());
  // A transaction of nothing but polls is one too.
  for (const [id, own] of groupBy(calls, ({ transaction }) => transaction)) {
    const inner = own.slice(1, -1);
    if (
      id !== null &&
      inner.length > 0 &&
      inner.every((call) => polls.has(call)) &&
      own.every(({ answer }) => answer?.isError === false)
    )
      for (const call of own) polls.add(call);
  }
  return polls;
}
