/** Background work asks again and again whether there is something to do, as a worker of BullMQ or an outbox does. */
import type { Call } from "../../engine/contract/call.ts";
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import { groupBy } from "../../engine/kernel/collections.ts";

/** Fewer may be part of a program's real work. */
const POLLS_MIN = 6;
const NOTHING = /^(?:no rows|(?:UPDATE|DELETE) 0|OK, 0 affected|(?:nil|null|[\s0,"[\]])*)$/;

/** The polls that have found nothing, and the greetings that a server need not understand. */
export function idlePolls(calls: readonly Call[]): ReadonlySet<Call> {
  // Statements and scripts vary with the time, so their values do not count.
  const groups = groupBy(calls, (call) => (isEmpty(call) ? `${call.from} ${call.to} ${call.kind}` : null));
  const polls = [...groups.values()].flatMap((same) => (same.length >= POLLS_MIN ? same : []));
  return new Set([
    ...polls,
    ...calls.filter(({ isHousekeeping, kind }) => isHousekeeping && kind === "CLIENT"),
  ]);
}

function isEmpty({ from, operation, parent, protocol, kind, answer, access }: Call): boolean {
  if (from === CLIENTS || operation !== null || parent !== null || protocol === "tcp") return false;
  if (answer === null) return protocol === "redis" && /^B[LRZ]/.test(kind);
  // A blocking pop names its key in the answer.
  const said = access.writes.reduce((text, key) => text.replace(`"${key}"`, ""), answer.summary);
  return !answer.isError && answer.summary !== "" && NOTHING.test(said);
}
