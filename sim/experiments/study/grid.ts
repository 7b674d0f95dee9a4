/** Values of the parameters of policies. A study runs every combination. */
export type Grid = Readonly<Record<string, Readonly<Record<string, readonly number[]>>>>;

/** Every policy, and for those in the grid every combination of their parameters. Each occurs once. */
export function expandPolicies(policies: readonly string[], grid: Grid): string[] {
  return [
    ...new Set(
      policies.flatMap((policy) => {
        const parameters = Object.hasOwn(grid, policy) ? Object.entries(grid[policy] ?? {}) : [];
        if (parameters.length === 0) return [policy];
        const combinations = parameters.reduce<string[][]>(
          (sofar, [name, values]) =>
            sofar.flatMap((each) => values.map((value) => [...each, `${name}=${value}`])),
          [[]],
        );
        return combinations.map((settings) => `${policy}(${settings.join(",")})`);
      }),
    ),
  ];
}
