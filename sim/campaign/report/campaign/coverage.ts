import { groupBy } from "../../../engine/kernel/collections.ts";
import { mergeBehaviours, noBehaviour } from "../../search/behaviour-tally.ts";
import type { SeedRange } from "../../../engine/registry/job.ts";
import { type Novelty, noveltyOf } from "../../search/novelty.ts";
import type { DocumentRow } from "../../search/document/document.ts";
import { alignedLines, titledLines } from "../text/columns.ts";
import type { Page } from "../text/page.ts";
import { count } from "../text/units.ts";
import { subjectName, subjectTitle } from "../../../engine/contract/subject.ts";
import { visible } from "../text/visible.ts";
import { INDENT, indented, wrap } from "../text/wrap.ts";

/** The kinds of coverage points, each with its column title, in display order. */
const KINDS = [
  ["fault", "faults"],
  ["detour", "detours"],
  ["probe", "probes"],
  ["crash point", "crash points"],
  ["message", "messages"],
  ["state", "states"],
] as const;

export const COVERAGE_TITLES: readonly string[] = KINDS.map(([, title]) => title);

/** A campaign's coverage of one kind of point, such as faults or messages, under one policy. */
export interface KindCoverage {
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
export function kindText({ met, missed }: KindCoverage): string {
  const all = met.length + missed.length;
  return all === 0 ? "-" : `${met.length} of ${all}`;
}

/**
 * Formats "37 of 1,204": the state transitions that only the last tenth of the seeds reached, out of all that
 * were reached.
 */
export function noveltyText({ newInLastTenth, total, isSample }: Novelty): string {
  return `${count(newInLastTenth)} of ${count(total)}${isSample ? " (sample)" : ""}`;
}

/**
 * Renders one line of coverage per policy, followed by the points never reached. Returns no lines if nothing
 * ran.
 */
export function renderCoverage(rows: readonly DocumentRow[], seeds: SeedRange, page: Page): string[] {
  if (rows.length === 0) return [];
  const { width } = page;
  const coverage = coverageOf(rows, seeds);
  // Omit the column for a kind of point that no policy can reach.
  const shown = KINDS.map(([, title]) => title).filter((title) => {
    return coverage.some(({ kinds }) => kinds.some((kind) => kind.title === title && kindText(kind) !== "-"));
  });
  const title = "Coverage (new: state transitions that only the last tenth of the seeds reached):";
  const missed = coverage.flatMap(({ policy, kinds }) => {
    const names = kinds.flatMap((kind) =>
      kind.missed.length === 0 ? [] : [`${kind.title} ${kind.missed.map(visible).join(", ")}`],
    );
    return names.length === 0
      ? []
      : wrap(`Never under ${visible(subjectName(policy))}: ${names.join("; ")}`, width);
  });
  return ["", ...wrap(title, width), ...table(coverage, shown, page), ...missed];
}

/**
 * Renders one table row per policy, or one sentence per policy if the terminal is too narrow for the table.
 */
function table(coverage: readonly SubjectCoverage[], shown: readonly string[], page: Page): string[] {
  const rows = coverage.map(({ policy, kinds, novelty }) => [
    visible(subjectName(policy)),
    ...kinds.filter(({ title }) => shown.includes(title)).map(kindText),
    noveltyText(novelty),
  ]);
  const titles = [subjectTitle(coverage.map(({ policy }) => policy)), ...shown, "new in the last tenth"];
  const aligns = titles.map((_, column) => (column === 0 ? "left" : "right"));
  const usableWidth = page.width - INDENT.length;
  const fits = alignedLines([titles, ...rows], aligns).every((line) => line.length <= usableWidth);
  if (fits) return indented(titledLines(titles, rows, page, aligns), INDENT);
  return rows.flatMap(([subject = "", ...texts]) => {
    const parts = texts.flatMap((text, index) => (text === "-" ? [] : [`${titles[index + 1]} ${text}`]));
    return indented(wrap(`${subject}: ${parts.join(", ")}`, usableWidth), INDENT);
  });
}
