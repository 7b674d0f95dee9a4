import { InvalidArgumentError } from "./errors.ts";
import { requireOptions } from "./names.ts";
import type { PolicyParameter } from "./policy-parameters.ts";

/** An integer setting of a policy. The policy must keep its guarantees from `min` to `max`, inclusive. */
export interface ParameterDeclaration {
  /** A one-line description, for lists and errors. */
  readonly summary: string;
  readonly default: number;
  readonly min: number;
  readonly max: number;
  /** Names for the values 0, 1 and so on, as in `multi-paxos(reads=lease)`. */
  readonly names?: readonly string[] | undefined;
  /** Whether the simulator's search tries other values than the default. Default: true. */
  readonly isDrawn?: boolean | undefined;
}

const FIELDS = ["summary", "default", "min", "max", "names", "isDrawn"];

/**
 * Builds the `parameters` of a policy, which reads their values from `kit.parameters`.
 * @throws InvalidArgumentError if a range is invalid or lacks its default
 */
export function defineParameters(
  declarations: Readonly<Record<string, ParameterDeclaration>>,
): PolicyParameter[] {
  return Object.entries(declarations).map(([name, declaration]) => {
    requireOptions(`parameters.${name}`, declaration, FIELDS);
    const { summary, default: usual, min, max, names, isDrawn = true } = declaration;
    if (![min, usual, max].every(Number.isSafeInteger) || min < 0 || min > usual || usual > max) {
      throw new InvalidArgumentError(
        "invalid-options",
        `parameter ${name}: expected whole numbers with 0 <= min <= default <= max, got min ${min}, default ${usual}, max ${max}`,
      );
    }
    return { name, summary, names, min, maxFor: () => max, usualFor: () => usual, isDrawn };
  });
}
