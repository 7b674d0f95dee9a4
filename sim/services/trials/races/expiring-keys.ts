/**
 * Classifies expiring keys as real state or cached values. A key is state if deleting it changes a response.
 */
import { lasting, type Observation } from "../observation.ts";
import { type Outcome, stateOfTable, textOf, type Variation } from "../outcome.ts";
import { type Difference, differencesOf } from "./differences.ts";

/**
 * Sends one request, deletes the keys it wrote that match the pattern `deleted`, if given, and then sends the
 * reads.
 */
export type Probe = (request: number, deleted?: string) => Promise<Observation>;

export class ExpiringKeys {
  /**
   * For each pattern of expiring keys that was tested, whether it holds application state that must be
   * compared.
   */
  private readonly isState = new Map<string, boolean>();
  private readonly alone = new Map<number, Observation>();
  private readonly variation: Variation;
  private readonly probe: Probe;

  constructor(variation: Variation, probe: Probe) {
    this.variation = variation;
    this.probe = probe;
  }

  get hasState(): boolean {
    return [...this.isState.values()].includes(true);
  }

  /**
   * Returns the observation with expiring keys treated as permanent if they were found to hold application
   * state.
   */
  applyTo(seen: Observation): Observation {
    return lasting(seen, ({ table }) => this.isState.get(table) === true);
  }

  /**
   * Tests whether the expiring keys that the race left wrong hold real state. @param orders `orders[i]`
   * starts with request `i`
   */
  async classify(race: Observation, orders: readonly Observation[]): Promise<void> {
    const expiring = [race, ...orders].flatMap(({ effects }) =>
      effects.filter(({ isTemporary }) => isTemporary),
    );
    for (const table of new Set(expiring.map((effect) => effect.table))) {
      if (this.isState.has(table)) continue;
      if (this.endsLike(orders, race, table)) continue;
      this.isState.set(table, (await this.isMissed(table, 0)) || (await this.isMissed(table, 1)));
    }
  }

  /**
   * Finds a counter key that counted two overlapping requests as one. It may enforce a limit that has not
   * been reached yet.
   */
  lostCountIn(race: Observation, orders: readonly Observation[]): Difference | undefined {
    if (this.isState.size === 0) return undefined;
    const outcomeOf = (seen: Observation): Outcome => this.variation.outcomeOf(lasting(seen));
    return differencesOf(outcomeOf(race), orders.map(outcomeOf)).find(
      ({ table }) => this.isState.has(table) && this.endsLike([...this.alone.values()], race, table),
    );
  }

  private endsLike(others: readonly Observation[], race: Observation, table: string): boolean {
    const keysIn = (seen: Observation): string =>
      stateOfTable(this.variation.outcomeOf(lasting(seen)).rows, table);
    return others.map(keysIn).includes(keysIn(race));
  }

  private async isMissed(table: string, request: number): Promise<boolean> {
    const kept = await this.probe(request);
    this.alone.set(request, kept);
    if (!kept.effects.some((effect) => effect.table === table && effect.count > 0)) return false;
    const [deleted, keptAgain] = [await this.probe(request, table), await this.probe(request)];
    this.variation.learn(kept, keptAgain);
    const [usual, again, without] = [kept, keptAgain, deleted].map((seen) =>
      this.variation.outcomeOf(seen).reads.map(textOf).join(),
    );
    return usual === again && usual !== without;
  }
}
