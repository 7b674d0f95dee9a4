import { type BaselineComparison, groupCompared } from "../../search/document/baseline.ts";
import type { Shift } from "../../search/document/shifted.ts";
import type { Silenced } from "../../search/document/silenced.ts";
import type { FindingGroup } from "../../search/finding-groups.ts";
import type { Page } from "../text/page.ts";
import { count, counted } from "../text/units.ts";
import { subjectName } from "../../../engine/contract/subject.ts";
import { visible } from "../text/visible.ts";
import { indented, wrap } from "../text/wrap.ts";
import { groupTitle } from "./group-text.ts";

const INDENT = "  ";

/** What an earlier report has to do with this one; nothing where there was none. */
export function renderComparison(comparison: BaselineComparison, page: Page): string[] {
  const { style } = page;
  const { known, vanished } = groupCompared(comparison);
  const nameOf = (group: FindingGroup): string => `  ${visible(groupTitle(group))}`;
  return [
    ...(known.length === 0
      ? []
      : [
          "",
          style.notable(`${counted(known.length, "problem")} of the baseline, still there:`),
          ...known.map(nameOf),
        ]),
    ...(vanished.length === 0
      ? []
      : [
          "",
          style.good(`${counted(vanished.length, "problem")} of the baseline, gone:`),
          ...vanished.map(nameOf),
        ]),
    ...renderSilenced(comparison.silenced, page),
    ...renderShifts(comparison.shifts, page),
  ];
}

function renderSilenced(silenced: readonly Silenced[], { style, width }: Page): string[] {
  if (silenced.length === 0) return [];
  const subjects = [...new Set(silenced.map(({ policy }) => policy))];
  const lines = subjects.flatMap((subject) => {
    const names = silenced
      .filter((each) => each.policy === subject)
      .map(({ feature, runs }) => `${visible(feature.replace("/", " "))} (${counted(runs, "run")} before)`);
    return indented(
      wrap(`${visible(subjectName(subject))}: ${names.join(", ")}`, width - INDENT.length),
      INDENT,
    );
  });
  return ["", style.notable("Coverage lost since the baseline. Has a change disabled it?"), ...lines];
}

/** For each subject. One change of the code can move many amounts, and the clearest say what it was. */
const SHIFTS_SHOWN = 8;

function renderShifts(shifts: readonly Shift[], { style }: Page): string[] {
  if (shifts.length === 0) return [];
  const subjects = [...new Set(shifts.map(({ policy }) => policy))].sort();
  return [
    "",
    style.notable("Typical runs now have more or less of this:"),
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
