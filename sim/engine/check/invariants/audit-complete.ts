import { CLIENT_PATIENCE_MS } from "../../run/calls.ts";
import type { IncarnationAudit, OddOperation } from "../../contract/audit-ledger.ts";
import type { RunRecord } from "../../contract/invariant.ts";
import { time } from "../../text/time-text.ts";
import { counted } from "../wording.ts";
import { defineInvariant, type Counterexample } from "../counterexample.ts";
import { pushTo } from "../../kernel/collections.ts";

/** How many operations of one kind of failure a violation names. */
const SHOWN_MAX = 3;

/**
 * Each incarnation of a machine has, in its journal, exactly one start and, later, exactly one end for each operation.
 * A missing end is excused when that incarnation ended in a crash, or when the run ended before the start + the plan's
 * deadline + the clients' patience. Nothing excuses a second start, a second end, or an end without a start before it.
 *
 * One violation for each incarnation and kind of failure, with the first few operations in its notes; in the order of
 * the incarnations' first entries. There is no certificate: a system numbers its operations as it likes.
 */
export const auditComplete = defineInvariant({
  name: "audit-complete",
  holdsAfterDataLoss: true,
  looksInside: true,
  summary: "In each machine's audit log, every operation has exactly one start and exactly one end.",
  check(run) {
    const closedByUs = run.endUs - Math.round((run.plan.deadlineMs + CLIENT_PATIENCE_MS) * 1000);
    return run.audit.flatMap((audit) => checkIncarnation(audit, run, closedByUs));
  },
});

function checkIncarnation(audit: IncarnationAudit, run: RunRecord, closedByUs: number): Counterexample[] {
  const isCrashed = run.crashedAtUs.has(`${audit.machine}@${audit.incarnation}`);
  const failures = new Map<string, OddOperation[]>();
  for (const odd of audit.odd) {
    const failure = failureOf(odd);
    if (failure === NEVER_ENDED && (isCrashed || odd.first.atUs > closedByUs)) continue;
    pushTo(failures, failure, odd);
  }
  return [...failures].map(([failure, group]) => describe(audit, failure, group));
}

const NEVER_ENDED = "started but never ended";

function failureOf({ starts, ends, isEndedFirst }: OddOperation): string {
  if (starts === 0) return "ended but never started";
  if (isEndedFirst) return "ended before they started";
  if (starts > 1) return "started more than once";
  return ends === 0 ? NEVER_ENDED : "ended more than once";
}

function describe(
  { machine, incarnation }: IncarnationAudit,
  failure: string,
  group: readonly OddOperation[],
): Counterexample {
  const shown = group.slice(0, SHOWN_MAX);
  const { operation, first } = shown[0] as OddOperation;
  return {
    summary:
      `In the journal of ${machine}, life ${incarnation}, ${counted(group.length, "operation")} ${failure}; ` +
      `the first is ${operation}, with ${first.type} at ${time(first.atUs)}`,
    notes: shown.map(
      ({ operation: id, first: entry, starts, ends }) =>
        `${id}: ${counted(starts, "start")}, ${counted(ends, "end")}, ` +
        `${entry.type} at ${time(entry.atUs)}.`,
    ),
  };
}
