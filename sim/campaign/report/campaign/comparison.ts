import { groupBy } from "../../../engine/kernel/collections.ts";
import { type BaselineComparison, groupCompared } from "../../search/document/baseline.ts";
import type { Shift } from "../../search/document/shifted.ts";
import type { Silenced } from "../../search/document/silenced.ts";
import type { FindingGroup } from "../../search/finding-groups.ts";
import type { Page } from "../text/page.ts";
import type { Style } from "../text/style.ts";
import { count, counted } from "../text/units.ts";
import { subjectName } from "../../../engine/contract/subject.ts";
import { visible } from "../text/visible.ts";
import { INDENT, paragraph } from "../text/wrap.ts";
import { groupTitle } from "./group-text.ts";

const BROAD_BASELINE =
  "The baseline identifies findings by route, so it also hides new bugs on those routes. To narrow it to their causes, write it again with --output json=FILE.";

/** What an earlier report has to do with this one; nothing where there was none. */
export function renderComparison(comparison: BaselineComparison, page: Page): string[] {
  const { style } = page;
  const { known, vanished } = groupCompared(comparison);
  const listed = (groups: readonly FindingGroup[], state: string, set: Style["good"]): string[] => {
    const title = set(`${counted(groups.length, "problem")} of the baseline, ${state}:`);
    return groups.length === 0
      ? []
      : ["", title, ...groups.map((group) => INDENT + visible(groupTitle(group)))];
  };
  return [
    ...listed(known, "still there", style.notable),
    ...(comparison.isKnownByRoute === true ? paragraph(BROAD_BASELINE, page) : []),
    ...listed(vanished, "gone", style.good),
    ...renderSilenced(comparison.silenced, page),
    ...renderShifts(comparison.shifts, page),
  ];
}

function renderSilenced(silenced: readonly Silenced[], page: Page): string[] {
  if (silenced.length === 0) return [];
  const lines = [...groupBy(silenced, ({ policy }) => policy)].flatMap(([subject, own]) => {
    const names = own.map(
      ({ feature, runs }) => `${feature.replace("/", " ")} (${counted(runs, "run")} before)`,
    );
    return paragraph(`${subjectName(subject)}: ${names.join(", ")}`, page);
  });
  return ["", page.style.notable("Coverage lost since the baseline. Has a change disabled it?"), ...lines];
}

/** For each subject. One change of the code can move many amounts, and the clearest say what it was. */
const SHIFTS_SHOWN = 8;

function renderShifts(shifts: readonly Shift[], { style }: Page): string[] {
  if (shifts.length === 0) return [];
  const subjects = [...new Set(shifts.map(({ policy }) => policy))].sort();
  return [
    "",
    style.notable("These counts per run have changed since the baseline:"),
    ...subjects.flatMap((subject) => {
      const all = shifts.filter((each) => each.policy === subject);
      const lines = all.slice(0, SHIFTS_SHOWN).map(({ name, scenario, before, now }) => {
        const what = name.replace(/^total\//, "").replace("/", " ");
        return `${visible(what)}: ${amount(now)}, before ${amount(before)} (${visible(scenario)})`;
      });
      const left = all.length - lines.length;
      return [
        `${INDENT}${visible(subjectName(subject))}`,
        ...[...lines, ...(left > 0 ? [`and ${left} more`] : [])].map((line) => `${INDENT}${INDENT}${line}`),
      ];
    }),
  ];
}

/** Two significant digits are as exact as a typical run is. */
function amount(value: number): string {
  const rounded = Number(value.toPrecision(2));
  return rounded < 10 ? String(rounded) : count(rounded);
}
