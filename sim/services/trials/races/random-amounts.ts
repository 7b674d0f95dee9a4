/**
 * Detects a lost update of a number to which each request adds a random amount. Runs cannot be compared
 * directly, so the test is statistical: two sequential requests tend to change the number more than one does,
 * and a race that loses an update does not.
 */
import { sumOf } from "../../../engine/kernel/collections.ts";
import { roundedAmount } from "../amounts.ts";
import { inSequence, type Observation, type Order } from "../observation.ts";
import type { Outcome } from "../outcome.ts";
import { type StoredMovement, storedMovementsIn } from "../trends.ts";
import type { Difference } from "./differences.ts";
import type { PairRuns } from "./pair-runs.ts";

/**
 * A sequential sign test. A round scores `win` if the first order moves the number less than the second, and
 * `loss` if it moves it more. If both are equally likely, the score reaches `enough` with a probability of
 * 1.84^-20, or 5 in a million.
 */
const SCORE = { win: 1, loss: -3, enough: 20, hopeless: -8 };
const ROUNDS_MAX = 120;

const nameOf = ({ id, key }: StoredMovement): string => JSON.stringify([id, key]);

const stepIn = (seen: Observation, name: string): number =>
  storedMovementsIn(seen).find((each) => nameOf(each) === name)?.step ?? 0;

export class RandomAmounts {
  private readonly runs: PairRuns;
  /**
   * Whether each stored number (keyed by `nameOf`) accumulates across requests, unlike a random code, which
   * is overwritten.
   */
  private readonly addsUp = new Map<string, boolean>();

  constructor(runs: PairRuns) {
    this.runs = runs;
  }

  /**
   * @param race a run in which the rules found nothing. Its rows omit ignored fields, such as row versions
   */
  async lostIn(
    { observation, rows }: Outcome,
    orders: readonly Observation[],
  ): Promise<Difference | undefined> {
    const [both, reversed] = [inSequence(0, 1), inSequence(1, 0)];
    for (const movement of storedMovementsIn(observation)) {
      const { table, id, start, step } = movement;
      const [name, field] = [nameOf(movement), id.slice(table.length + 1)];
      const key = movement.key.map((each) => JSON.stringify(each)).join();
      const isCompared = rows.some((row) => row.table === table && row.key === key && row.after?.has(field));
      if (!isCompared || orders.some((each) => stepIn(each, name) === step)) continue;
      if (!this.addsUp.has(name))
        this.addsUp.set(name, (await this.movesLess(inSequence(0), both, name)) !== null);
      const means =
        this.addsUp.get(name) === true ? await this.movesLess(observation.order, both, name) : null;
      if (means === null) continue;
      if (!this.runs.isSymmetric && (await this.movesLess(observation.order, reversed, name)) === null)
        continue;
      const [got, expected] = means.map(
        (mean) => `${roundedAmount(start + Number(mean.toPrecision(2)))} on average`,
      );
      return { table, key, field, got: got as string, expected: [expected as string] };
    }
    return undefined;
  }

  /**
   * @returns the mean change of the number `name` in each request order, or null unless `first` changes it
   * significantly less
   */
  private async movesLess(first: Order, second: Order, name: string): Promise<number[] | null> {
    const steps: [number[], number[]] = [[], []];
    for (let [round, score] = [0, 0]; round < ROUNDS_MAX && score > SCORE.hopeless; round++) {
      // Alternate which order runs first, because a number may also drift with time.
      for (const at of round % 2 === 0 ? [0, 1] : [1, 0]) {
        const seen = await this.runs.observe(at === 0 ? first : second);
        if (seen.answers.some((answer) => answer?.isAccepted === false)) return null;
        steps[at]?.push(stepIn(seen, name));
      }
      const [a, b] = steps.map((each) => Math.abs(each[round] as number)) as [number, number];
      score += a < b ? SCORE.win : a > b ? SCORE.loss : 0;
      if (score >= SCORE.enough) return steps.map((each) => sumOf(each, Number) / each.length);
    }
    return null;
  }
}
