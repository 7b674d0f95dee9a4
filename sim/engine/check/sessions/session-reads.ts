import type { History, Operation } from "../../contract/history.ts";
import { byKey } from "../by-key.ts";
import { compareByTime } from "../certificate.ts";
import { effectEndUs } from "../operation-times.ts";
import { sharedView } from "../../contract/shared-views.ts";
import { groupBy } from "../../kernel/collections.ts";

/**
 * What the session guarantees have in common (D. Terry et al., "Session guarantees for weakly consistent replicated
 * data", PDIS 1994): what one client did with one key, in its own order, and which writes certainly came before which.
 *
 * Only definite reversals count. A write came before another if it had ended before the other was called, so writes
 * that overlap are in no order, and one whose end is not known comes before none. An operation of a client came before
 * its next one if it ended before that was called. So whatever is linearizable keeps every guarantee.
 */
export interface KeySessions {
  readonly key: string;
  /** Each client's operations on the key, in the order of their calls. */
  readonly sessions: readonly (readonly Operation[])[];
  /** The set that wrote a value; undefined for what nobody wrote, or only a set that failed. */
  readonly writeOf: (value: string) => Operation | undefined;
}

export function keySessions(history: History): readonly KeySessions[] {
  return sharedView(history, groupSessions);
}

function groupSessions(history: History): KeySessions[] {
  return Array.from(byKey(history), ([key, operations]): KeySessions => {
    const writes = new Map<string, Operation>();
    const sessions = groupBy(operations, ({ client }) => client);
    for (const operation of operations) {
      const { kind, value, result } = operation;
      if (kind === "set" && result !== "fail" && value !== null) writes.set(value, operation);
    }
    return {
      key,
      sessions: [...sessions.values()].map(sortedByTime),
      writeOf: (value) => writes.get(value),
    };
  });
}

/** The operations of a run are in order already, and `sort` allocates a kilobyte even then. */
function sortedByTime(session: Operation[]): readonly Operation[] {
  const isSorted = session.every(
    (next, place) => place === 0 || compareByTime(session[place - 1] as Operation, next) <= 0,
  );
  return isSorted ? session : session.sort(compareByTime);
}

/** A get that found a value. */
export function isHit({ kind, result, value }: Operation): boolean {
  return kind === "get" && result === "ok" && value !== null;
}

/** A set or a delete that was acknowledged. */
export function isAcknowledgedWrite({ kind, result }: Operation): boolean {
  return kind !== "get" && result === "ok";
}

/** Whether one write had certainly taken effect before another one was called. */
export function certainlyBefore(a: Operation, b: Operation): boolean {
  return effectEndUs(a) < b.callUs;
}
