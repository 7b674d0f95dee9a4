import { groupBy } from "../../../engine/kernel/collections.ts";
import { mergeBehaviours, noBehaviour } from "../../search/behaviour-tally.ts";
import type { SeedRange } from "../../../engine/registry/job.ts";
import { type Novelty, noveltyOf } from "../../search/novelty.ts";
import type { DocumentRow } from "../../search/document/document.ts";
import { type Page, plainPage } from "../text/page.ts";
import { count } from "../text/units.ts";
import { subjectName } from "../../../engine/contract/subject.ts";
import { visible } from "../text/visible.ts";
import { INDENT, indented, wrap } from "../text/wrap.ts";
import { subjectColumn, type TableColumn, terminalTable } from "./table-formats.ts";

/** The kinds of coverage points, each with its column title, in display order. */
const KINDS = [
  ["fault", "faults"],
  ["detour", "detours"],
  ["probe", "probes"],
  ["crash point", "crash points"],
  ["message", "messages"],
  ["state", "states"],
] as const;

/** A campaign's coverage of one kind of point, such as faults or messages, under one policy. */
interface KindCoverage {
  readonly title: string;
  /** The points that were reached, each with the number of runs that reached it. */
  readonly met: readonly (readonly [name: string, runs: number])[];
  /** The coverage points, such as kinds of faults or messages, that a run could have reached but none did. */
  readonly missed: readonly string[];
}

/** A campaign's coverage under one policy, across all scenarios. */
export interface SubjectCoverage {
  readonly policy: string;
  readonly kinds: readonly KindCoverage[];
  /**
   * How many new state transitions the last seeds found. This is summed per scenario, since a transition may
   * be new in only one.
   */
  readonly novelty: Novelty;
}

/** Computes the coverage of each policy, in order of first appearance. */
export function coverageOf(rows: readonly DocumentRow[], seeds: SeedRange): SubjectCoverage[] {
  return [...groupBy(rows, ({ policy }) => policy)].map(([subject, own]) => {
    const { features } = own.map(({ tally }) => tally.behaviour).reduce(mergeBehaviours, noBehaviour);
    const reachable = new Set(own.flatMap((row) => row.reachable));
    const known = new Set(features.map(([feature]) => feature));
    return {
      policy: subject,
      kinds: KINDS.map(([kind, title]) => ({
        title,
        met: features.flatMap(([feature, runs]) => {
          return feature.startsWith(`${kind}/`) ? [[feature.slice(kind.length + 1), runs] as const] : [];
        }),
        missed: [...reachable]
          .filter((feature) => feature.startsWith(`${kind}/`) && !known.has(feature))
          .map((feature) => feature.slice(kind.length + 1)),
      })),
      novelty: sumOf(own.map(({ tally }) => noveltyOf(tally.behaviour, seeds))),
    };
  });
}

function sumOf(novelties: readonly Novelty[]): Novelty {
  return novelties.reduce((a, b) => ({
    total: a.total + b.total,
    newInLastTenth: a.newInLastTenth + b.newInLastTenth,
    curve: a.curve.map((each, part) => each + (b.curve[part] ?? 0)),
    isSample: a.isSample || b.isSample,
  }));
}

/** Formats coverage as "12 of 14", or "-" if there are no points of this kind. */
function kindText({ met, missed }: KindCoverage): string {
  const all = met.length + missed.length;
  return all === 0 ? "-" : `${met.length} of ${all}`;
}

/**
 * Formats "37 of 1,204": the state transitions that only the last tenth of the seeds reached, out of all that
 * were reached.
 */
function noveltyText({ newInLastTenth, total, isSample }: Novelty): string {
  return `${count(newInLastTenth)} of ${count(total)}${isSample ? " (sample)" : ""}`;
}

export const coverageColumns = (
  coverage: readonly SubjectCoverage[],
  noveltyTitle: string,
): TableColumn<SubjectCoverage>[] => [
  subjectColumn(coverage),
  ...KINDS.map(([, title], index): TableColumn<SubjectCoverage> => ({
    title,
    kind: "number",
    text: ({ kinds }) => kindText(kinds[index] as KindCoverage),
  })),
  { title: noveltyTitle, kind: "number", text: ({ novelty }) => noveltyText(novelty) },
];

/**
 * Renders one line of coverage per policy, followed by the points never reached. Returns no lines if nothing
 * ran.
 */
export function renderCoverage(rows: readonly DocumentRow[], seeds: SeedRange, page: Page): string[] {
  if (rows.length === 0) return [];
  const { width } = page;
  const coverage = coverageOf(rows, seeds);
  const title = "Coverage (new: state transitions that only the last tenth of the seeds reached):";
  const missed = coverage.flatMap(({ policy, kinds }) => {
    const names = kinds.flatMap((kind) =>
      kind.missed.length === 0 ? [] : [`${kind.title} ${kind.missed.map(visible).join(", ")}`],
    );
    return names.length === 0
      ? []
      : wrap(`Never under ${visible(subjectName(policy))}: ${names.join("; ")}`, width);
  });
  return ["", ...wrap(title, width), ...table(coverage, page), ...missed];
}

/**
 * Renders one table row per policy, or one sentence per policy if the terminal is too narrow for the table.
 */
function table(coverage: readonly SubjectCoverage[], page: Page): string[] {
  // Omit the column for a kind of point that no policy can reach.
  const columns = coverageColumns(coverage, "new in the last tenth").filter(({ text }) =>
    coverage.some((row) => text(row) !== "-"),
  );
  const usableWidth = page.width - INDENT.length;
  if (terminalTable(columns, coverage, plainPage).every((line) => line.length <= usableWidth))
    return indented(terminalTable(columns, coverage, page), INDENT);
  return coverage.flatMap((row) => {
    const parts = columns
      .slice(1)
      .flatMap(({ title, text }) => (text(row) === "-" ? [] : `${title} ${text(row)}`));
    return indented(wrap(`${visible(subjectName(row.policy))}: ${parts.join(", ")}`, usableWidth), INDENT);
  });
}
