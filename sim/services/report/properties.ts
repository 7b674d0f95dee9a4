/** Which properties of a service have held, and how often each was put to the test. */
import { mergeTested } from "../../engine/contract/tested.ts";
import { trialChecksOf } from "../../campaign/trials/trials.ts";
import { sumOf } from "../../engine/kernel/collections.ts";
import { AUDIT, BUG_KINDS } from "../machine-file/tested/bug-kinds.ts";
import type { FindingGroup } from "../../campaign/search/finding-groups.ts";
import type { DocumentRow } from "../../campaign/search/document/document.ts";
import { counted } from "../../campaign/report/text/units.ts";
import { CHECK_NAMES } from "../calls/checks/check-levels.ts";

/**
 * In the order in which they are shown. `accepted`: the machine file accepts what was found. `no violation`: of the user's own
 * invariant, where nobody else can tell whether it had anything to judge.
 */
const VERDICTS = ["broken", "warning", "accepted", "held", "no violation", "not tested"] as const;

export interface Property {
  readonly name: string;
  /** The names of the checks that stand for it, if they are not its own. */
  readonly checks: readonly string[];
  readonly verdict: (typeof VERDICTS)[number];
  /** How often it was judged, such as `12 runs, 340 faults`. Empty if never, or if the report does not say. */
  readonly tests: string;
  /** What it takes to test it. */
  readonly requires: string;
  /** Those of its findings. */
  readonly ids: readonly string[];
}

/** @param rows those of one variant */
export function propertiesOf(rows: readonly DocumentRow[], groups: readonly FindingGroup[]): Property[] {
  const { bugKinds = [], invariants = [] } = rows.map(({ tally }) => tally.tested).reduce(mergeTested) ?? {};
  const failures = groups.flatMap(({ id, findings }) =>
    findings
      .filter(({ kind, policy }) => kind === "violation" && policy === rows[0]?.policy)
      .map(({ name }) => ({ id, name })),
  );
  const warned = rows.flatMap(({ tally }) => tally.warnings ?? []).map(({ name }) => name);

  const named = new Set([...CHECK_NAMES, ...rows.flatMap(({ mustHold }) => mustHold)]);

  function propertyOf(name: string, checks: readonly string[], isOwn: boolean, requires = ""): Property {
    const ids = [...new Set(failures.flatMap((each) => (checks.includes(each.name) ? each.id : [])))];
    const trials = rows.filter(({ scenario }) =>
      trialChecksOf(scenario).some((check) => checks.includes(check)),
    );
    const runCount = sumOf(rows, ({ tally }) => new Map(tally.judged).get(name) ?? 0);
    const amounts = [
      [sumOf(trials, ({ tally }) => tally.races?.orders ?? 0), "overlapping order"],
      [sumOf(trials, ({ tally }) => tally.faults?.orders ?? 0), "fault"],
      [sumOf(trials, ({ tally }) => tally.scaleOut?.orders ?? 0), "sequence"],
      [runCount, "run"],
    ] as const;
    const tests = amounts.flatMap(([amount, noun]) => (amount === 0 ? [] : counted(amount, noun))).join(", ");
    // Duplicates share their trials with partial failures, which answer for what is wrong in these.
    const leading = trials.filter(({ scenario }) => checks.includes(trialChecksOf(scenario)[0] ?? ""));
    const isEarlierReport = rows.every(({ tally }) => tally.routes === undefined);
    const facts: Readonly<Record<Property["verdict"], boolean>> = {
      broken: ids.length > 0,
      warning: warned.some((each) => checks.includes(each)) || leading.some(({ tally }) => tally.warnings),
      accepted: leading.some(({ tally }) =>
        ((tally.races ?? tally.faults ?? tally.scaleOut)?.table ?? []).some(
          (cell) => cell.failed + cell.warned > 0,
        ),
      ),
      held: !isOwn && (tests !== "" || (isEarlierReport && bugKinds.includes(name))),
      "no violation": isOwn && (tests !== "" || isEarlierReport),
      "not tested": true,
    };
    const verdict = VERDICTS.find((each) => facts[each]) ?? "not tested";
    const used = isOwn ? [] : checks.filter((check) => named.has(check));
    return { name: isOwn ? name : `No ${name}`, checks: used, verdict, tests, requires, ids };
  }

  const kinds = BUG_KINDS.map((kind) => ({
    ...kind,
    checks: kind.checks.map((check) => (check === AUDIT ? "operations-end" : check)),
  }));
  const others = [...invariants, ...failures.map(({ name }) => name)].filter(
    (name) => !kinds.some(({ checks }) => checks.includes(name)),
  );
  return [
    ...[...new Set(others)].map((name) =>
      propertyOf(name, [name], true, "This check needs a run in which clients succeed"),
    ),
    ...kinds.map(({ name, checks, requires }) => propertyOf(name, checks, false, requires)),
  ].sort((a, b) => VERDICTS.indexOf(a.verdict) - VERDICTS.indexOf(b.verdict));
}
