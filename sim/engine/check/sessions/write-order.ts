import { countingReads } from "../decisive-reads.ts";
import type { Operation } from "../../contract/history.ts";
import type { RunRecord } from "../../contract/invariant.ts";
import { compareByTime, inTimeOrder } from "../certificate.ts";
import { time } from "../../text/time-text.ts";
import { named, placed, quoted } from "../wording.ts";
import { type Counterexample, defineInvariant } from "../counterexample.ts";
import { isAcknowledgedWrite, isHit, keySessions } from "./session-reads.ts";

/**
 * The two session guarantees about writes. In what order replicas apply two writes shows only in what is left in the
 * end: a get that is called when the system must have settled, and when the later write was acknowledged long ago, must
 * not find what the same client had written, or found, before it made that write. Until then a replica may be behind,
 * which is no reversal.
 *
 * @param isEarlier whether an operation of a client is one that its later writes must follow
 * @param describe the violation; the earlier operation, the client's later write, the get that shows the reversal
 * @returns at most one violation a key: the first such get
 */
function findReversedWrites(
  { history, plan }: Pick<RunRecord, "history" | "plan">,
  isEarlier: (operation: Operation) => boolean,
  describe: (earlier: Operation, later: Operation, read: Operation) => string,
): Counterexample[] {
  const settleUs = Math.round(plan.phases.settleMs * 1000);
  return keySessions(history).flatMap(({ key, sessions, writeOf }) => {
    const finalReads: Operation[] = [];
    for (const session of sessions) {
      for (const read of session) if (read.callUs >= settleUs && isHit(read)) finalReads.push(read);
    }
    if (finalReads.length === 0) return [];
    const laterOf = new Map<string, Followed>();
    for (const session of sessions)
      for (const each of followedValues(session, isEarlier)) {
        const known = laterOf.get(each.value);
        // Of several the one that was acknowledged first: most gets come after it.
        if (known === undefined || each.later.returnUs < known.later.returnUs) laterOf.set(each.value, each);
      }
    for (const read of finalReads.sort(compareByTime)) {
      const found = laterOf.get(read.value ?? "");
      if (found === undefined || found.later.returnUs >= read.callUs) continue;
      const write = writeOf(read.value ?? "");
      const operations = inTimeOrder([
        ...(write === undefined ? [] : [write]),
        found.earlier,
        found.later,
        read,
      ]);
      return [{ key, summary: describe(found.earlier, found.later, read), operations }];
    }
    return [];
  });
}

interface Followed {
  readonly value: string;
  readonly earlier: Operation;
  readonly later: Operation;
}

/** Each value that a client wrote or found, with the first write that it certainly made after that. */
function followedValues(
  session: readonly Operation[],
  isEarlier: (operation: Operation) => boolean,
): Followed[] {
  const followed: Followed[] = [];
  let waiting: Operation[] = [];
  for (const operation of session) {
    if (isAcknowledgedWrite(operation)) {
      const open: Operation[] = [];
      for (const earlier of waiting) {
        // To write again what one has found would be no reversal, but values are unique.
        if (earlier.returnUs < operation.callUs)
          followed.push({ value: earlier.value ?? "", earlier, later: operation });
        else open.push(earlier);
      }
      waiting = open;
    }
    if (isEarlier(operation) && operation.value !== null) waiting.push(operation);
  }
  return followed;
}

/**
 * A client's writes take effect in its own order: once the system has settled, no get finds the value of an
 * acknowledged set that the same client replaced, by a set or a delete that was acknowledged as well.
 */
export const monotonicWrites = defineInvariant({
  name: "monotonic-writes",
  evidence: countingReads("finalAfterRewrite"),
  summary: "Once the system has settled, no key holds a value that its own writer later overwrote.",
  // What replaced it is forgotten when its grace is over, by the clock of whoever holds it.
  dependsOnClocks: true,
  check: (run) =>
    findReversedWrites(
      run,
      ({ kind, result }) => kind === "set" && result === "ok",
      (earlier, later, read) =>
        `${placed(read)} found ${quoted(read.value ?? "")}, which ${named(earlier)} wrote, although its own ` +
        `client ${earlier.client} replaced it by ${named(later)}, acknowledged at ${time(later.returnUs)}`,
    ),
});

/**
 * A client's write comes after whatever the client had found: once the system has settled, no get finds a value that
 * some client had found before its own set or delete of the key was called, if that was acknowledged.
 */
export const writesFollowReads = defineInvariant({
  name: "writes-follow-reads",
  evidence: countingReads("finalAfterReadAndWrite"),
  summary: "Once the system has settled, no key holds a value that a client read and then overwrote.",
  // What replaced it is forgotten when its grace is over, by the clock of whoever holds it.
  dependsOnClocks: true,
  check: (run) =>
    findReversedWrites(
      run,
      isHit,
      (earlier, later, read) =>
        `${placed(read)} found ${quoted(read.value ?? "")}, although ${earlier.client}, which had found it by ` +
        `${named(earlier)}, replaced it by ${named(later)}, acknowledged at ${time(later.returnUs)}`,
    ),
});
