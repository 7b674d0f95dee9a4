/**
 * Estimates the cost of each kind of work by linear regression, from samples that each have counts of work
 * and one total time.
 */

/**
 * The normal equations of a set of samples, indexed like `names`. They are small, and those of several sets
 * can be added.
 */
export interface Sums {
  readonly names: readonly string[];
  /** For each pair of kinds of work, the weighted sum of the products of their amounts. */
  readonly products: readonly (readonly number[])[];
  /** For each kind of work, the weighted sum of the products of its amount and the sample's time. */
  readonly withTime: readonly number[];
  readonly totals: readonly number[];
}

export interface TimedWork {
  readonly amounts: ReadonlyMap<number, number>;
  readonly us: number;
  readonly weight: number;
}

export function sumsOf(names: readonly string[], samples: Iterable<TimedWork>): Sums {
  const zeros = (): number[] => names.map(() => 0);
  const [products, withTime, totals] = [names.map(zeros), zeros(), zeros()];
  for (const { amounts, us, weight } of samples) {
    for (const [place, amount] of amounts) {
      add(totals, place, amount);
      add(withTime, place, weight * amount * us);
      for (const [other, its] of amounts) add(products[place] as number[], other, weight * amount * its);
    }
  }
  return { names, products, withTime, totals };
}

/**
 * Adds several sets of normal equations. Kinds of work with the same name are merged, even within one set.
 */
export function joined(parts: readonly Sums[]): Sums {
  const names = [...new Set(parts.flatMap((part) => part.names))];
  const zeros = (): number[] => names.map(() => 0);
  const [products, withTime, totals] = [names.map(zeros), zeros(), zeros()];
  for (const part of parts) {
    const places = part.names.map((name) => names.indexOf(name));
    for (const [own, place] of places.entries()) {
      add(totals, place, part.totals[own] ?? 0);
      add(withTime, place, part.withTime[own] ?? 0);
      for (const [other, product] of (part.products[own] ?? []).entries())
        add(products[place] as number[], places[other] as number, product);
    }
  }
  return { names, products, withTime, totals };
}

const ROUNDS_MAX = 100_000;
const SETTLED_US = 1e-7;

/** Non-negative least squares, by coordinate descent. Returns microseconds for each name. */
export function costsOf({ names, products, withTime }: Sums): Map<string, number> {
  const costs = names.map(() => 0);
  for (let round = 0, change = Infinity; round < ROUNDS_MAX && change > SETTLED_US; round++) {
    change = 0;
    for (const [place, row] of products.entries()) {
      const [own = 0, before = 0] = [row[place], costs[place]];
      if (own === 0) continue;
      const explained = row.reduce((sum, product, other) => sum + product * (costs[other] as number), 0);
      const cost = Math.max(0, before + ((withTime[place] as number) - explained) / own);
      change = Math.max(change, Math.abs(cost - before));
      costs[place] = cost;
    }
  }
  return new Map(names.map((name, place) => [name, costs[place] as number]));
}

function add(sums: number[], place: number, amount: number): void {
  sums[place] = (sums[place] ?? 0) + amount;
}
