/**
 * Tracks fields that a service picks at random from a few values, such as one of three colors. Two runs often
 * pick the same value, so `Variation` takes it for a constant. A field counts as random only for the pair,
 * and the row or read, in which it was seen to vary. Durations are masked in the same way.
 */
import type { Observation } from "../observation.ts";
import type { IsRandom, Outcome, Variation } from "../outcome.ts";
import {
  type Difference,
  differencesOf,
  differencesOfNewRows,
  fieldDifferences,
  GENERATED,
} from "./differences.ts";
import { durationsIn } from "./durations.ts";

const nameOf = (table: string, key: string, field: string | null): string => `${table}\n${key}\n${field}`;

/**
 * Splits a field's values, without the row hash in id placeholders, which changes with any random field of
 * that row.
 */
const valuesOf = (text: string): string[] => text.replaceAll(GENERATED, "new").split(", ").sort();

export class RandomFields {
  private readonly variation: Variation;
  /**
   * For each field with random values, whether null is one of them. If not, a null there indicates a missing
   * write.
   */
  private readonly mayBeNull = new Map<string, boolean>();
  /** The paths of the fields that hold a duration. */
  private readonly durations = new Set<string>();

  constructor(variation: Variation) {
    this.variation = variation;
  }

  outcomeOf(seen: Observation): Outcome {
    return this.variation.outcomeOf(seen, this.isRandom);
  }

  /** @param again another run of the same sequential order */
  learn(first: Observation, again: Observation): void {
    this.add(rowDifferences(this.outcomeOf(first), this.outcomeOf(again)));
    const [a, b] = [this.outcomeOf(first), this.outcomeOf(again)];
    // Stop if the two runs stored different rows, since that, and not randomness, may explain why their reads
    // differ.
    if (a.state !== b.state) return;
    for (const [at, { request }] of first.reads.entries()) {
      const differences = fieldDifferences(a.reads[at] ?? new Map(), b.reads.slice(at, at + 1));
      this.add(differences.map((each) => ({ table: request.f, key: request.id, ...each })));
    }
  }

  /** @param longer the same race with a longer pause */
  learnDurations(race: Observation, longer: Observation): void {
    for (const path of durationsIn(race, longer)) this.durations.add(path);
  }

  private readonly isRandom: IsRandom = (table, key, field, value) => {
    if (value !== null && [`${table}.${field}`, table + field].some((path) => this.durations.has(path)))
      return true;
    const mayBeNull = this.mayBeNull.get(nameOf(table, key, field));
    return mayBeNull !== undefined && (value !== null || mayBeNull);
  };

  private add(differences: readonly Difference[]): void {
    for (const { table, key, field, got, expected } of differences) {
      const [a, b] = [valuesOf(got), valuesOf(expected[0] ?? got)];
      if (a.length !== b.length || a.join() === b.join()) continue;
      const nullsIn = (values: readonly string[]): number => values.filter((each) => each === "null").length;
      const name = nameOf(table, key, field);
      this.mayBeNull.set(name, this.mayBeNull.get(name) === true || nullsIn(a) !== nullsIn(b));
    }
  }
}

/**
 * The fields that differ between two runs. New rows are compared per table, and only if both runs added the
 * same number.
 */
function rowDifferences(a: Outcome, b: Outcome): Difference[] {
  const all = differencesOf(a, [b]);
  const withOtherCounts = new Set(all.flatMap(({ table, field }) => (field === null ? table : [])));
  return [
    ...all.filter(({ key, field }) => key !== "" && field !== null),
    ...differencesOfNewRows(a, [b]).filter(({ table }) => !withOtherCounts.has(table)),
  ];
}
