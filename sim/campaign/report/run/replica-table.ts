import { instant } from "../../../engine/text/time-text.ts";
import type { ReplicaChange } from "../../explain/replica-changes.ts";
import type { ReplicaTable } from "../page/payload.ts";
import { type IncarnationNames, shortIncarnations } from "../page/short-incarnations.ts";
import { alignedLines } from "../text/columns.ts";
import type { Page } from "../text/page.ts";
import { counted } from "../text/units.ts";
import { visible } from "../text/visible.ts";
import { wrap } from "../text/wrap.ts";
import type { FailureExplanation } from "../../explain/explain.ts";
import { type ValueNames, withValueNames } from "../../explain/value-names.ts";

const ROWS_MAX = 30;
const CELL_WIDTH_MIN = 12;

/**
 * Builds a table with a column per replica and a row per change. If it is too long, the key's latest changes
 * are kept.
 */
export function replicaTable(
  key: string | null,
  changes: readonly ReplicaChange[] = [],
  names?: IncarnationNames,
  values?: ValueNames,
): ReplicaTable | null {
  if (changes.length === 0) return null;
  const isOfKey = ({ copy, isDown }: ReplicaChange): number => Number(copy !== undefined || isDown);
  const kept = new Set(changes.toSorted((a, b) => isOfKey(a) - isOfKey(b)).slice(-ROWS_MAX));
  const subjects = [
    ...(key === null || changes.every(({ copy }) => copy === undefined) ? [] : [`value (version) of ${key}`]),
    ...(changes.some(({ variables }) => variables.length > 0) ? ["variables of the policy"] : []),
  ];
  const leftOut = changes.length - kept.size;
  return {
    title: `Changes on each replica: ${subjects.join(", ")}${leftOut === 0 ? "" : `; ${counted(leftOut, "change")} left out`}`,
    machines: [...new Set(changes.map(({ machine }) => machine))].sort(),
    rows: changes
      .filter((change) => kept.has(change))
      .map(({ event, timeUs, machine, isDown, isSilent, copy, variables }) => {
        const text = isDown
          ? "down"
          : [...(copy === undefined ? [] : [copy ?? "no copy"]), ...variables].join(" ");
        return {
          event,
          label: `#${event}${isSilent ? "+" : ""}`,
          timeUs,
          machine,
          text: withValueNames(shortIncarnations(text, names), values),
        };
      }),
  };
}

/** Renders the replica table after a blank line. Returns no lines if there is no table. */
export function renderReplicaTable(table: ReplicaTable | null, { style, width }: Page): string[] {
  if (table === null) return [];
  const { title, machines, rows } = table;
  const cellWidth = Math.max(CELL_WIDTH_MIN, Math.floor((width - 20) / machines.length) - 2);
  const cells = rows.flatMap(({ label, timeUs, machine, text }) =>
    wrap(visible(text), cellWidth).map((line, index) => [
      ...(index === 0 ? [instant(timeUs), label] : ["", ""]),
      ...machines.map((each) => (each === machine ? line : "")),
    ]),
  );
  const [head = "", ...lines] = alignedLines(
    [["ms", "event", ...machines.map(visible)], ...cells],
    ["right", "right"],
  );
  return [
    "",
    ...wrap(visible(title), width).map(style.strong),
    style.faint(head),
    ...lines.map((line) => line.trimEnd()),
  ];
}

/** The table for the key that an explanation follows. */
export function explainedReplicas(
  explained: Pick<
    FailureExplanation,
    "followedKey" | "violation" | "replicaChanges" | "incarnations" | "valueNames"
  >,
): ReplicaTable | null {
  const { followedKey, violation, replicaChanges, incarnations, valueNames } = explained;
  return replicaTable(followedKey ?? violation.key, replicaChanges, incarnations, valueNames);
}
