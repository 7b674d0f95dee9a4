import type { CampaignRow } from "../../search/ledger.ts";
import { mergeRecoveries, recoveryQuantileUs, type RecoveryTally } from "../../search/recovery-tally.ts";
import { type Cell, titledLines } from "../text/columns.ts";
import type { Page } from "../text/page.ts";
import { count } from "../text/units.ts";
import { subjectName } from "../../../engine/contract/subject.ts";
import { visible } from "../text/visible.ts";
import { INDENT, indented, wrap } from "../text/wrap.ts";

/** The number of fault kinds that get their own table row. The rest share one. */
const KINDS_SHOWN_MAX = 10;
/** The width of the column that names the kind of fault. */
const KIND_WIDTH = 18;
const SUBJECT_WIDTH = 18;

interface KindRow {
  readonly label: string;
  /**
   * The p50 and p99 recovery times of each policy in microseconds, or null if the policy had no run with this
   * fault.
   */
  readonly times: readonly (Times | null)[];
}

/** The p50 and p99 recovery times. A value is Infinity if that percentile of the runs never recovered. */
interface Times {
  readonly halfUs: number;
  readonly mostUs: number;
}

/**
 * Renders the recovery times after each kind of fault, slowest first. Returns no lines if there were no
 * faults.
 */
export function renderRecoveries(rows: readonly CampaignRow[], page: Page): string[] {
  const { width } = page;
  const subjects = [...new Set(rows.map(({ policy }) => policy))];
  const kinds = kindRows(rows, subjects);
  if (kinds.length === 0) return [];
  const perTable = Math.max(1, Math.floor((width - INDENT.length - KIND_WIDTH) / SUBJECT_WIDTH));
  const tables: string[] = [];
  for (let first = 0; first < subjects.length; first += perTable) {
    const shown = kinds.map(({ label, times }) => ({ label, times: times.slice(first, first + perTable) }));
    tables.push(...tableOf(subjects.slice(first, first + perTable), shown, page));
  }
  const title =
    "Recovery time in ms, from the end of the last fault to the last failed operation (p50 / p99):";
  return ["", ...wrap(title, width), ...indented(tables, INDENT)];
}

function kindRows(rows: readonly CampaignRow[], subjects: readonly string[]): KindRow[] {
  const bySubject = subjects.map((subject) =>
    rows
      .filter((row) => row.policy === subject)
      .map(({ tally }) => tally.recoveries)
      .reduce(mergeRecoveries, []),
  );
  const kinds = new Set(bySubject.flatMap((tallies) => tallies.map(({ kind }) => kind)));
  const all = [...kinds].map((kind): KindRow => {
    const times = bySubject.map((tallies) => timesOf(tallies.find((tally) => tally.kind === kind)));
    return { label: kind, times };
  });
  all.sort((a, b) => bySlowness(slownessOf(a), slownessOf(b)));
  if (all.length <= KINDS_SHOWN_MAX + 1) return all;
  const others = all.slice(KINDS_SHOWN_MAX);
  const label = `${others.length} others, at most`;
  return [
    ...all.slice(0, KINDS_SHOWN_MAX),
    { label, times: subjects.map((_, index) => worst(others, index)) },
  ];
}

function timesOf(tally: RecoveryTally | undefined): Times | null {
  if (tally === undefined) return null;
  return {
    halfUs: recoveryQuantileUs(tally, 0.5) ?? Infinity,
    mostUs: recoveryQuantileUs(tally, 0.99) ?? Infinity,
  };
}

function worst(rows: readonly KindRow[], subject: number): Times | null {
  const times = rows.flatMap((row) => row.times[subject] ?? []);
  if (times.length === 0) return null;
  return {
    halfUs: Math.max(...times.map(({ halfUs }) => halfUs)),
    mostUs: Math.max(...times.map(({ mostUs }) => mostUs)),
  };
}

/**
 * A row's sort key: every policy's p99, slowest first, so that a policy that never recovers does not hide the
 * others.
 */
function slownessOf({ times }: KindRow): number[] {
  return times.flatMap((each) => each?.mostUs ?? []).sort((a, b) => (a < b ? 1 : -1));
}

function bySlowness(a: readonly number[], b: readonly number[]): number {
  for (const [index, one] of a.entries()) {
    const other = b[index] ?? -1;
    if (one !== other) return one > other ? -1 : 1;
  }
  return b.length - a.length;
}

function tableOf(subjects: readonly string[], kinds: readonly KindRow[], page: Page): string[] {
  const titles = ["fault", ...subjects.map((subject) => visible(subjectName(subject)))];
  const time = (us: number): string => (us === Infinity ? "never" : count(us / 1000));
  const cellOf = (times: Times | null): Cell => {
    if (times === null) return { text: "-" };
    const text = `${time(times.halfUs)} / ${time(times.mostUs)}`;
    return times.mostUs === Infinity ? { text, set: page.style.bad } : { text };
  };
  const lines = kinds.map(({ label, times }) => [visible(label), ...times.map(cellOf)]);
  return titledLines(titles, lines, page, ["left", ...subjects.map(() => "right" as const)]);
}
