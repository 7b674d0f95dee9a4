/** Summarizes which properties of a service held, and how often each was tested. */
import { mergeTested } from "../../engine/contract/tested.ts";
import { trialChecksOf } from "../../campaign/trials/trials.ts";
import { sumOf } from "../../engine/kernel/collections.ts";
import { AUDIT, BUG_KINDS } from "../machine-file/tested/bug-kinds.ts";
import type { FindingGroup } from "../../campaign/search/finding-groups.ts";
import type { DocumentRow } from "../../campaign/search/document/document.ts";
import { counted } from "../../campaign/report/text/units.ts";
import { CHECK_NAMES } from "../calls/checks/check-levels.ts";

/**
 * The verdicts, in display order. `accepted` means that the user's configuration accepts what was found.
 * `no violation` is for user-defined invariants, where the simulator cannot tell whether a run gave them
 * anything to check.
 */
const VERDICTS = ["broken", "warning", "accepted", "held", "no violation", "not tested"] as const;

export interface Property {
  readonly name: string;
  /** The built-in checks that test this property. Empty for a user-defined invariant. */
  readonly checks: readonly string[];
  readonly verdict: (typeof VERDICTS)[number];
  /** How often the property was checked, such as `12 runs, 340 faults`. Empty if never or unknown. */
  readonly tests: string;
  /** A sentence that says what is needed to test the property. */
  readonly requires: string;
  /** The ids of the findings that violate the property. */
  readonly ids: readonly string[];
}

/** @param rows the results for one variant of the system */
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
    // A scenario can serve several checks, such as partial failures and duplicates. Count its warnings only
    // under the first.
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
