import type { History, Operation } from "../../contract/history.ts";
import { byKey } from "../by-key.ts";
import { compareByTime } from "../certificate.ts";
import { effectEndUs } from "../operation-times.ts";
import { sharedView } from "../../contract/shared-views.ts";
import { groupBy } from "../../kernel/collections.ts";

/**
 * The operations on one key, grouped by client, for checking session guarantees (D. Terry et al., "Session
 * guarantees for weakly consistent replicated data", PDIS 1994).
 *
 * Only definite reversals are reported. One operation precedes another only if it ended before the other was
 * called, so overlapping writes are unordered, and an indeterminate write precedes nothing. Hence every
 * linearizable history passes these checks.
 */
export interface KeySessions {
  readonly key: string;
  /** Each client's operations on the key, in the order of their calls. */
  readonly sessions: readonly (readonly Operation[])[];
  /** Returns the set that wrote a value, or undefined if there is none or it failed. */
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

/**
 * Skips sorting if the operations are already in order, as is usual, because `sort` allocates a kilobyte even
 * then.
 */
function sortedByTime(session: Operation[]): readonly Operation[] {
  const isSorted = session.every(
    (next, place) => place === 0 || compareByTime(session[place - 1] as Operation, next) <= 0,
  );
  return isSorted ? session : session.sort(compareByTime);
}

export function isHit({ kind, result, value }: Operation): boolean {
  return kind === "get" && result === "ok" && value !== null;
}

export function isAcknowledgedWrite({ kind, result }: Operation): boolean {
  return kind !== "get" && result === "ok";
}

/** Whether one write had certainly taken effect before another one was called. */
export function certainlyBefore(a: Operation, b: Operation): boolean {
  return effectEndUs(a) < b.callUs;
}
