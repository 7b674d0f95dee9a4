import type { StudyReport } from "../../study/explore.ts";
import type { BrokenTally, StudyRow } from "../../study/study-row.ts";
import { replayCommand, underFlag } from "../../../campaign/report/text/command-line.ts";

/** Identifies a run that shows a policy's violation under a condition. */
export interface BrokenRun {
  /** The policy, as it is named on the command line. */
  readonly policy: string;
  /** The condition, as the argument of `--under`. */
  readonly under: string;
  readonly seed: number;
}

/**
 * Picks the run to show for a row: the first that could not finish, or else the first that violates a guarantee, or else the
 * first with any violation. Returns null if there is none.
 */
export function brokenRunOf({ ranAs: { policy, under }, broken, failed }: StudyRow): BrokenRun | null {
  const seed = failed.first?.seed ?? broken[0]?.firstSeed;
  return seed === undefined ? null : { policy, under, seed };
}

/** Returns the command line that replays a run of a study. It needs no file other than the study's. */
export function replayOf(studyFile: string, { policy, under, seed }: BrokenRun): string {
  return replayCommand(studyFile, { policy }, seed, underFlag(under));
}

/** Picks up to `countMax` runs to show. Violated guarantees come first, and then one run of each policy before a second of any. */
export function runsToShow({ policies, rows }: StudyReport, countMax: number): BrokenRun[] {
  const ranked = policies.flatMap((policy) =>
    rows
      .filter((row) => row.policy === policy)
      .flatMap((row) => {
        const run = brokenRunOf(row);
        return run === null
          ? []
          : [{ run, isPromised: brokenTexts(row).some(({ isPromised }) => isPromised) }];
      })
      .map((each, turn) => ({ ...each, turn })),
  );
  return ranked
    .sort((a, b) => Number(b.isPromised) - Number(a.isPromised) || a.turn - b.turn)
    .slice(0, countMax)
    .map(({ run }) => run);
}

/** Describes a row's violations with their seed counts: one text for each violated guarantee, and one for all other violations. */
export function brokenTexts({ broken, failed }: StudyRow): { text: string; isPromised: boolean }[] {
  const promised = broken.filter(({ isPromised }) => isPromised).map(tallyText);
  const others = broken.filter(({ isPromised }) => !isPromised).map(tallyText);
  const { count, first } = failed;
  if (first !== null) promised.unshift(`not finished in ${count}, first in seed ${first.seed}: ${first.why}`);
  return [
    ...promised.map((text) => ({ text, isPromised: true })),
    ...(others.length === 0
      ? []
      : [{ text: `not guaranteed in those runs: ${others.join(", ")}`, isPromised: false }]),
  ];
}

function tallyText({ invariant, seedCount }: BrokenTally): string {
  return `${invariant} in ${seedCount}`;
}
