import { defineModel as modelOf, type Model, type ModelSpec } from "../../engine/check/models/model.ts";

/** The required properties of a model, each with its type check and a description for error messages. */
const PARTS = {
  name: { is: (part) => typeof part === "string", expected: 'a text, such as "stack"' },
  names: {
    is: (part) => typeof part === "object" && part !== null && !Array.isArray(part),
    expected:
      'a map from each operation name in histories to the name that step receives, such as { push: "push" }',
  },
  queries: { is: Array.isArray, expected: "a list of the operations that change nothing, [] for none" },
  initial: { is: isFunction, expected: "a function that gives the first state, such as () => []" },
  step: { is: isFunction, expected: "a function that gives the state after a call" },
  identify: {
    is: isFunction,
    expected: "a function that converts a state to a string, such as JSON.stringify",
  },
} satisfies Partial<Record<keyof ModelSpec<unknown>, Part>>;

interface Part {
  is(part: unknown): boolean;
  readonly expected: string;
}

/**
 * Defines a sequential model for the linearizability checker. @throws RangeError if a required property is
 * missing
 */
export function defineModel<State>(spec: ModelSpec<State>): Model {
  const given = (spec ?? {}) as unknown as Readonly<Record<string, unknown>>;
  const problems = Object.entries(PARTS).flatMap(([name, { is, expected }]) =>
    is(given[name]) ? [] : [`${name}: expected ${expected}`],
  );
  if (problems.length === 0) return modelOf(spec);
  throw new RangeError(`defineModel: ${problems.join("; ")}`);
}

function isFunction(part: unknown): boolean {
  return typeof part === "function";
}
