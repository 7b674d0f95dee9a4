import type { TakenChoice } from "./taken-choices.ts";

/** How often the plan fails if all choices after some moment are drawn again. */
export interface FailureOdds {
  /** Earlier choices stay. `Infinity` for the unchanged run. */
  readonly fromUs: number;
  readonly failures: number;
  readonly runs: number;
}

/** The moment at which the share of failures changes most. */
export interface Jump {
  readonly atUs: number;
  /** The shares of failures if the choices of that moment are drawn again, and if only later ones are. */
  readonly before: FailureOdds;
  readonly after: FailureOdds;
  /** The choices of that moment, in order. */
  readonly choices: readonly TakenChoice[];
  /** The choice that causes most of the difference. Null if several are needed. */
  readonly decisive: TakenChoice | null;
}

export interface NoReturn {
  /** In time order: some moments over the whole run, and more of them near the jump. */
  readonly odds: readonly FailureOdds[];
  /** Null if no moment changes the share of failures by more than chance. */
  readonly jump: Jump | null;
}

/** Returns whether the run fails if its first choices stay and another seed makes the others. */
export type Redraw = (choiceCount: number, seed: number) => Promise<boolean>;

/** For expensive runs: no curve over the whole run, and all runs only on both sides of the jump. */
export interface Probing {
  /** For each index on the way there. */
  readonly runs: number;
  /** Where to look first. */
  readonly isSuspect: (choice: TakenChoice) => boolean;
}

const POINTS = 12;
/** Smaller changes of the share may be chance. */
const JUMP_MIN = 0.2;

/** By index in the list of choices: the share of failures if all choices from there on are drawn again. */
type Known = Map<number, FailureOdds>;

/**
 * Finds the point of no return: first the moment, then the choice. Nothing changes between two choices. With
 * the same seed, a choice that is drawn again has the same value wherever the drawing began, so neighbours
 * differ only by the choices between them.
 *
 * @param taken the choices of the run, in order
 * @param runs for each index; at least 50, for an accuracy of about 15%
 */
export async function noReturn(
  taken: readonly TakenChoice[],
  runs: number,
  redraw: Redraw,
  probing?: Probing,
): Promise<NoReturn> {
  const known: Known = new Map();
  /** The index of the first choice of each moment, and the end of the run, where nothing is left to draw. */
  const moments = taken.flatMap(({ timeUs }, place) => (taken[place - 1]?.timeUs === timeUs ? [] : [place]));
  moments.push(taken.length);

  const suspects = taken.flatMap((choice, place) => (probing?.isSuspect(choice) === true ? [place] : []));

  async function oddsAt(place: number, wanted = runs): Promise<void> {
    let { failures, runs: done } = known.get(place) ?? { failures: 0, runs: 0 };
    while (done < wanted) if (await redraw(place, ++done)) failures++;
    known.set(place, { fromUs: taken[place]?.timeUs ?? Number.POSITIVE_INFINITY, failures, runs: done });
  }

  /** Divides the interval with the largest jump, until its ends are neighbours. */
  async function narrow(
    places: readonly number[],
    changeMin: number,
  ): Promise<readonly [number, number] | null> {
    for (;;) {
      const jump = largestJump(places, known, changeMin);
      if (jump === null) return null;
      const [from, to] = jump.map((place) => places.indexOf(place)) as [number, number];
      if (to - from > 1) await oddsAt(pivotOf(places.slice(from, to + 1), suspects), probing?.runs);
      else if (jump.every((place) => known.get(place)?.runs === runs)) return jump;
      else for (const place of jump) await oddsAt(place);
    }
  }

  const last = moments.length - 1;
  if (probing === undefined) {
    for (let point = 0; point <= POINTS; point++)
      await oddsAt(moments[Math.round((last * point) / POINTS)] ?? 0);
  } else {
    // With nothing left to draw, every seed repeats the run that failed.
    known.set(taken.length, { fromUs: Number.POSITIVE_INFINITY, failures: runs, runs });
    await oddsAt(0, probing.runs);
    if (shareOf(known.get(0)) > 0) await oddsAt(0);
  }
  const jump = await narrow(moments, JUMP_MIN);
  const odds = moments.flatMap((place) => known.get(place) ?? []);
  if (jump === null) return { odds, jump: null };
  const [first, end] = jump;
  const most = Math.max(JUMP_MIN, changeOf(known, first, end) / 2);
  const all = Array.from({ length: end - first + 1 }, (_, index) => first + index);
  const within = await narrow(all, most);
  return {
    odds,
    jump: {
      atUs: taken[first]?.timeUs ?? 0,
      before: known.get(first) as FailureOdds,
      after: known.get(end) as FailureOdds,
      choices: taken.slice(first, end),
      decisive: within === null ? null : (taken[within[0]] ?? null),
    },
  };
}

/** An inner place right before or after a suspect, or else the middle one. */
function pivotOf(places: readonly number[], suspects: readonly number[]): number {
  const beside = places
    .slice(1, -1)
    .filter((_, index) =>
      suspects.some((each) => each >= (places[index] as number) && each < (places[index + 2] as number)),
    );
  return beside[beside.length >> 1] ?? (places[(places.length - 1) >> 1] as number);
}

/** The two neighbours with the largest change between them, if it is larger than chance. */
function largestJump(
  places: readonly number[],
  known: Known,
  changeMin: number,
): readonly [number, number] | null {
  const measured = places.filter((place) => known.has(place));
  let largest: readonly [number, number] | null = null;
  let size = changeMin;
  for (let index = 1; index < measured.length; index++) {
    const [from, to] = [measured[index - 1] as number, measured[index] as number];
    const change = changeOf(known, from, to);
    if (change > size) {
      size = change;
      largest = [from, to];
    }
  }
  return largest;
}

function changeOf(known: Known, from: number, to: number): number {
  return Math.abs(shareOf(known.get(to)) - shareOf(known.get(from)));
}

function shareOf(odds: FailureOdds | undefined): number {
  return odds === undefined ? 0 : odds.failures / odds.runs;
}
