/** Tells state from cached values among the keys that expire: a key is state unless deleting it changes no answer. */
import { lasting, type Observation } from "../observation.ts";
import { type Outcome, stateOfTable, textOf, type Variation } from "../outcome.ts";
import { type Difference, differencesOf } from "./differences.ts";

/** Sends one request, deletes the keys of this pattern that it has written, if any, and asks the service. */
export type Probe = (request: number, deleted?: string) => Promise<Observation>;

export class ExpiringKeys {
  /** By pattern, for those that were probed. */
  private readonly isState = new Map<string, boolean>();
  /** What each request leaves when it is sent alone. */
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

  /** The same, but keys that are state count as if they stayed. */
  applyTo(seen: Observation): Observation {
    return lasting(seen, ({ table }) => this.isState.get(table) === true);
  }

  /** Probes the patterns whose keys end as in none of the orders. @param orders each begins with the request of its index */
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

  /** A probed key in which two overlapping requests have counted as one. It may guard a limit that is still far away. */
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
