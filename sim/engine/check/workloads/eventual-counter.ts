import { isNumeric } from "../formats/exact-number.ts";
import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { canonicalText } from "../models/call.ts";
import { counter } from "../models/counter.ts";
import { countBelow } from "../register/sorted-search.ts";
import { counted } from "../wording.ts";
import { createScale, type Scale, subsetSums } from "./amounts.ts";
import { answerOf, EVENTUAL, finalReads, type Findings, type Workload } from "./workload.ts";

interface Add extends Pick<RecordedOperation, "callAt" | "returnAt"> {
  readonly units: bigint;
}

interface Counter {
  readonly scale: Scale;
  readonly initial: bigint;
  /** The adds that did not fail, in call order. */
  readonly adds: readonly Add[];
}

/**
 * Checks Maelstrom's `g-counter` and `pn-counter` workloads, in which only the final reads must be up to
 * date.
 */
export const eventualCounter: Workload = {
  ...EVENTUAL,
  name: "a counter that must be right in the end",
  checks:
    "final reads are the sum of all acknowledged adds and some indeterminate ones; other reads are within what was added",
  hasInitial: true,
  check(operations, findings, given) {
    const changes = operations.filter(({ f, result }) => f !== "read" && result !== "fail");
    const answered = operations.filter(({ f, result }) => f === "read" && result === "ok");
    const reads = answered.filter((read) => read.isFinal === true || answerOf(read) !== null);
    const scale = createScale([given ?? 0, ...changes.map(({ input }) => input)]);
    const unitsOf = (value: Data, line: number): bigint => {
      const units = scale.unitsOf(value);
      if (units !== null) return units;
      const wanted = isNumeric(value) ? "an amount of at most 14 digits" : "a number";
      throw new HistoryProblem(line, `expected ${wanted} for a counter, got ${canonicalText(value)}`);
    };
    const adds = changes.map(({ f, input, line, callAt, returnAt }) => ({
      units: unitsOf(input ?? 1, line) * (counter.names[f] === "decrement" ? -1n : 1n),
      callAt,
      returnAt,
    }));
    const state = { scale, initial: unitsOf(given ?? 0, 1), adds };

    const lastAddAt = adds.reduce(
      (at, { returnAt }) => (returnAt < Infinity ? Math.max(at, returnAt) : at),
      -1,
    );
    const finals = new Set(
      finalReads(reads, operations).filter((read) => read.isFinal === true || read.callAt > lastAddAt),
    );
    for (const read of finals) checkFinal(read, state, findings);
    checkBounds(
      reads.filter((read) => !finals.has(read)),
      state,
      findings,
    );
    findings.count("reads of nil, which are ignored", answered.length - reads.length);
    const last = [...finals].at(-1);
    if (last === undefined || last.callAt < lastAddAt) {
      const which = reads.some(({ callAt }) => callAt > lastAddAt) ? "final read" : "read";
      findings.leaveUndecided(`no ${which} succeeded that began after the last acknowledged add`);
      return;
    }
    const lastReads = [...new Map(reads.map((read) => [read.process, read])).values()];
    findings.count(
      "clients whose last read differs from the final one, and is not marked :final?",
      lastReads.filter((read) => !finals.has(read) && read.callAt > lastAddAt && read.output !== last.output)
        .length,
    );
  },
};

function checkFinal(read: RecordedOperation, { scale, initial, adds }: Counter, findings: Findings): void {
  let sum = initial;
  const open: bigint[] = [];
  for (const { units, callAt, returnAt } of adds) {
    if (returnAt < read.callAt) sum += units;
    else if (callAt < read.returnAt) open.push(units);
  }
  const found = scale.unitsOf(answerOf(read));
  const isPossible = found !== null && subsetSums(open)(found - sum);
  if (isPossible === null) {
    findings.leaveUndecided(
      `${counted(open.length, "indeterminate add")} have too many different sums to try`,
    );
  } else if (!isPossible) {
    const others =
      open.length === 0
        ? ""
        : `, and no choice among ${counted(open.length, "other add")} makes up the difference`;
    const summary = `the final read T1 found ${canonicalText(read.output)}, but the acknowledged adds make ${scale.textOf(sum)}`;
    findings.forbid("wrong-final-value", summary + others, [read]);
  }
}

/**
 * Checks that each read lies between the lowest and highest sums that the adds begun before its end can
 * produce. A stale read may miss any of those adds.
 */
function checkBounds(
  reads: readonly RecordedOperation[],
  { scale, initial, adds }: Counter,
  findings: Findings,
): void {
  const callAts = adds.map(({ callAt }) => callAt);
  const bounds: (readonly [bigint, bigint])[] = [[initial, initial]];
  for (const { units } of adds) {
    const [least, most] = bounds.at(-1) as readonly [bigint, bigint];
    bounds.push(units < 0n ? [least + units, most] : [least, most + units]);
  }
  for (const read of reads) {
    const [least, most] = bounds[countBelow(callAts, read.returnAt)] as readonly [bigint, bigint];
    const found = scale.unitsOf(read.output);
    if (found !== null && least <= found && found <= most) continue;
    const range = `${scale.textOf(least)} to ${scale.textOf(most)}`;
    const summary = `T1 found ${canonicalText(read.output)}, which is no sum of the adds that had begun (${range})`;
    findings.forbid("impossible-read", summary, [read]);
  }
}
