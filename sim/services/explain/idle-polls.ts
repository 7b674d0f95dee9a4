/** Recognizes background polls that find no work, such as those of a BullMQ worker or an outbox relay. */
import type { Call } from "../../engine/contract/call.ts";
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import { groupBy } from "../../engine/kernel/collections.ts";

/**
 * Calls that return nothing count as polling only if there are at least this many. Fewer may be part of a
 * program's real work.
 */
const POLLS_MIN = 6;
const NOTHING = /^(?:no rows|(?:UPDATE|DELETE) 0|OK, 0 affected|(?:nil|null|[\s0,"[\]])*)$/;

/** Returns the polls that found nothing, and the optional Redis `CLIENT` commands of a handshake. */
export function idlePolls(calls: readonly Call[]): ReadonlySet<Call> {
  // Group by the kind of call and ignore its arguments, which often contain the current time.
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
  // Remove key names first, because the response to a blocking pop includes its key.
  const said = access.writes.reduce((text, key) => text.replace(`"${key}"`, ""), answer.summary);
  return !answer.isError && answer.summary !== "" && NOTHING.test(said);
}
