import { InvalidArgumentError } from "./errors.ts";
import { didYouMean, requireOptions } from "./names.ts";

/** An integer setting of a policy, in addition to the replication factor. */
export interface PolicyParameter {
  readonly name: string;
  /** A one-line description, for lists and errors. */
  readonly summary: string;
  /** Names for the values 0, 1 and so on, as in `multi-paxos(reads=lease)`. */
  readonly names?: readonly string[] | undefined;
  readonly min: number;
  /** Returns the parameter's maximum value for a replication factor. */
  readonly maxFor: (replication: number) => number;
  readonly usualFor: (replication: number) => number;
  /** Whether the simulator's search tries other values than the default. Default: false. */
  readonly isDrawn?: boolean | undefined;
}

/** A value for each parameter of a policy, by name. */
export type PolicyParameters = Readonly<Record<string, number>>;

/** Parameter values as users give them: numbers, or one of the parameter's `names`. */
export type PolicyOptions = Readonly<Record<string, number | string>>;

/**
 * Validates the given parameters, and fills in defaults for the rest.
 * @throws InvalidArgumentError for an unknown parameter or an invalid value
 */
export function resolveParameters(
  policy: { readonly name: string; readonly parameters?: readonly PolicyParameter[] | undefined },
  replication: number,
  given: PolicyOptions = {},
): PolicyParameters {
  const { parameters = [] } = policy;
  const known = parameters.map((parameter) => parameter.name);
  if (typeof given !== "object") requireOptions("policyOptions", given, known);
  for (const name of Object.keys(given)) {
    if (known.includes(name)) continue;
    const has = known.length === 0 ? "which has none" : `which has ${known.join(", ")}`;
    throw refusal(
      name,
      `is not a parameter of the policy "${policy.name}", ${has}${didYouMean(name, known)}`,
    );
  }
  return Object.fromEntries(
    parameters.map(({ name, summary, names, min, maxFor, usualFor }): [string, number] => {
      const value = Object.hasOwn(given, name) ? given[name] : undefined;
      if (value === undefined) return [name, usualFor(replication)];
      const max = maxFor(replication);
      if (typeof value === "string" && names?.includes(value) === true) return [name, names.indexOf(value)];
      if (typeof value === "number" && Number.isInteger(value) && value >= min && value <= max)
        return [name, value];
      const range =
        names?.join(" or ") ?? `a whole number from ${min} to ${max} with ${replication} replicas of a key`;
      throw refusal(name, `(${summary}) must be ${range}, got ${value}`);
    }),
  );
}

function refusal(name: string, problem: string): InvalidArgumentError {
  return new InvalidArgumentError("invalid-options", `option policyOptions.${name} ${problem}`);
}
