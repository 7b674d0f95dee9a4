import { groupBy } from "../../../engine/kernel/collections.ts";
import { type BaselineComparison, groupCompared } from "../../search/document/baseline.ts";
import type { Shift } from "../../search/document/shifted.ts";
import type { DroppedCheck } from "../../search/document/dropped-checks.ts";
import type { FindingGroup } from "../../search/finding-groups.ts";
import type { Page } from "../text/page.ts";
import { type Section, section } from "../text/screen.ts";
import type { Style } from "../text/style.ts";
import { count, counted } from "../text/units.ts";
import { subjectName } from "../../../engine/contract/subject.ts";
import { visible } from "../text/visible.ts";
import { INDENT, indented, innerPage, paragraph } from "../text/wrap.ts";
import { groupComparisons, groupTitle } from "./group-text.ts";

const BROAD_BASELINE =
  "The baseline identifies findings by route, so it also hides new bugs on those routes. To narrow it to their causes, write it again with --output json=FILE.";

/**
 * Renders the comparison with the baseline report, which is empty if there is none. The new problems decide
 * the verdict, so they are never cut, each with the first of its reasons. The rest is cut between sentences.
 */
export function comparisonSection(comparison: BaselineComparison, page: Page): Section {
  const { style } = page;
  const { news, known, vanished } = groupCompared(comparison);
  const titled = (title: string, items: readonly string[][]): string[][] =>
    items.map((lines, at) => (at === 0 ? ["", title, ...lines] : lines));
  const listed = (groups: readonly FindingGroup[], state: string, set: Style["good"]): string[][] =>
    titled(
      set(`${counted(groups.length, "problem")} ${state}:`),
      groups.map((group) => [
        INDENT + visible(groupTitle(group)),
        ...groupComparisons(group)
          .slice(0, page.isBrief === true ? 1 : Infinity)
          .flatMap((note) => indented(paragraph(note, innerPage(page)), INDENT)),
      ]),
    );
  const state = comparison.decidingBudgetMs === undefined ? "new or worse since the baseline" : "undecided";
  const others = [
    ...listed(known, "of the baseline, still there", style.notable),
    ...(comparison.isKnownByRoute === true ? [paragraph(BROAD_BASELINE, page)] : []),
    ...listed(vanished, "of the baseline, gone", style.good),
    ...testNote(comparison).map((note) => ["", ...paragraph(note, page)]),
    ...changeSections(comparison).flatMap(({ title, items }) =>
      titled(
        style.notable(`${title}:`),
        items.map((item) => paragraph(item, page)),
      ),
    ),
  ];
  const head = listed(comparison.isCompared === true ? news : [], state, style.bad).flat();
  return section(head, others, 4, "notes on the comparison");
}

/** A footnote that names the statistical test, if any comparison shows a p-value. */
export function testNote({ news, known }: BaselineComparison): string[] {
  return [...news, ...known].some(({ comparison }) => comparison?.includes("(p = "))
    ? [
        "Unless noted, p-values are from Fisher's exact test (one-sided). A small value means that the rise is unlikely to be chance.",
      ]
    : [];
}

/**
 * Lists the differences from the base commit or baseline report that do not fail the build, but that a
 * reviewer should see.
 */
export function changeSections({
  dropped,
  silenced,
  shifts,
}: BaselineComparison): { title: string; items: string[] }[] {
  const droppedOf = (kind: DroppedCheck["kind"], lead = ""): string[] =>
    bySubject(
      dropped.filter((each) => each.kind === kind),
      (own) => [lead + own.map(({ name }) => name).join(", ")],
    );
  const lost = [
    ...droppedOf("scenario", "no longer runs "),
    ...droppedOf("request", "no longer has a successful "),
    ...bySubject(silenced, (own) => [
      own
        .map(({ feature, runs }) => `${feature.replace("/", " ")} (${counted(runs, "run")} before)`)
        .join(", "),
    ]),
  ];
  return [
    { title: "Dropped guarantees", items: droppedOf("guarantee") },
    { title: "Lost coverage", items: lost },
    { title: "Changed costs and counts per run", items: bySubject(shifts, shiftLines) },
  ].filter(({ items }) => items.length > 0);
}

function bySubject<Each extends { readonly policy: string }>(
  all: readonly Each[],
  linesOf: (own: readonly Each[]) => string[],
): string[] {
  return [...groupBy(all, ({ policy }) => policy)].flatMap(([subject, own]) =>
    linesOf(own).map((line) => `${subjectName(subject)}: ${line}`),
  );
}

/**
 * The number of changed counts to show per policy. One code change can move many, and the clearest few
 * identify it.
 */
const SHIFTS_SHOWN = 8;

function shiftLines(shifts: readonly Shift[]): string[] {
  const lines = shifts.slice(0, SHIFTS_SHOWN).map(({ name, scenario, before, now }) => {
    const what = name.replace(/^total\//, "").replace("/", " ");
    return `${what}: ${amount(now)}, before ${amount(before)} (${scenario})`;
  });
  return shifts.length > lines.length ? [...lines, `and ${shifts.length - lines.length} more`] : lines;
}

/** Rounds to two significant digits, because more would overstate the accuracy of a typical run's figure. */
function amount(value: number): string {
  const rounded = Number(value.toPrecision(2));
  return rounded < 10 ? String(rounded) : count(rounded);
}
