interface Candidate {
  readonly name: string;
  readonly features: readonly string[];
  /** A positive cost, in any unit. */
  readonly cost: number;
}

/**
 * Orders candidates by greedy weighted set cover: the next one adds the most features per cost. One run does
 * not exhaust a feature, so each use halves the feature's value instead of removing it. Ties keep the given
 * order.
 *
 * @returns the names of all candidates
 */
export function orderByCoverage(candidates: readonly Candidate[]): string[] {
  const values = new Map<string, number>();
  const valueOf = (feature: string): number => values.get(feature) ?? 1;
  const remaining = candidates.map((each) => ({ ...each, features: [...new Set(each.features)] }));
  const order: string[] = [];
  while (remaining.length > 0) {
    const gains = remaining.map(
      ({ features, cost }) => features.reduce((sum, feature) => sum + valueOf(feature), 0) / cost,
    );
    const best = remaining.splice(gains.indexOf(Math.max(...gains)), 1)[0] as Candidate;
    for (const feature of best.features) values.set(feature, valueOf(feature) / 2);
    order.push(best.name);
  }
  return order;
}
