/** Generates and shrinks random inputs for an operation. */
import { isDeepStrictEqual } from "node:util";
import fc, { type Arbitrary } from "fast-check";
import { type Fields, fieldsOf, textOf } from "./json.ts";
import type { Input, Route } from "./routes.ts";
import {
  type Generation,
  recordOf,
  schemaArbitrary,
  sometimes,
  withoutReadOnly,
} from "./schema-arbitrary.ts";

type Values = Generation["values"];

interface Limits extends Pick<Generation, "included"> {
  /** If set, every number in the input is the allowed value nearest to this amount. */
  readonly amount?: number | undefined;
  /** If true, only required fields and parameters are generated. */
  readonly isMinimal?: boolean;
}

/**
 * Headers that are never generated. OpenAPI says to ignore parameters for the first three, and `fetch` sets
 * the others.
 */
const RESERVED_HEADER = /^(?:accept|content-type|authorization|content-length|host|connection)$/i;
/** Made-up ids for writes start here, so that they cannot hit a seeded row, such as the logged-in user. */
const UNUSED_ID = 1_000_000;
/** Shrink attempts are limited because each one costs a full run. */
const SHRINK_ATTEMPTS_MAX = 20;

/**
 * Builds the input generator for a route. Every fourth seed uses the examples from the OpenAPI description.
 */
function inputArbitrary(
  route: Route,
  values: Values,
  seed: number,
  { amount, isMinimal = false, included }: Limits = {},
): Arbitrary<Input> {
  const numbers = amount === undefined ? { numbersFrom: 1 } : { numbersFrom: amount, numberCount: 1 };
  const usual: Generation = { values, usesExamples: seed % 4 === 3, isMinimal, included, ...numbers };
  const places = ["path", "query", "header", "cookie"].flatMap((place) => {
    const isGuarded = place === "path" && route.isItem && route.method !== "GET";
    const fields = route.parameters.flatMap((parameter) => {
      const name = textOf(parameter["name"]);
      if (parameter["in"] !== place || (place === "header" && RESERVED_HEADER.test(name))) return [];
      const how = isGuarded ? { values, usesExamples: false, numbersFrom: UNUSED_ID } : usual;
      const [media = parameter] = Object.values(fieldsOf(parameter["content"]));
      const value = valueArbitrary(fieldsOf(media), name, how, 1);
      const isNeeded = place === "path" || parameter["required"] === true || values.has(name);
      if (!isNeeded && isMinimal) return [];
      return [[name, isNeeded ? value : sometimes(value, 2)] as const];
    });
    return fields.length === 0 ? [] : [[place, recordOf(fields)] as const];
  });
  const body =
    route.body === undefined ? [] : [["body", valueArbitrary(route.body.media, "", usual, 0)] as const];
  return recordOf([...body, ...places]).map(
    (input) => JSON.parse(JSON.stringify({ ...input, seed })) as Input,
  );
}

function valueArbitrary(
  { schema, example, examples }: Fields,
  name: string,
  how: Generation,
  depth: number,
): Arbitrary<unknown> {
  const given = [example, ...Object.values(fieldsOf(examples)).map((each) => fieldsOf(each)["value"])].filter(
    (each) => each !== undefined,
  );
  const isWanted = schema === undefined ? !how.values.has(name) : how.usesExamples && how.values.size === 0;
  return isWanted && given.length > 0
    ? fc.constantFrom(...given.map((each) => withoutReadOnly(each, schema)))
    : schemaArbitrary(schema, name, how, depth);
}

const once = (seed: number) => ({ seed, numRuns: 1, unbiased: true });

export function drawInput(route: Route, values: Values, seed: number, limits?: Limits): Input {
  return fc.sample(inputArbitrary(route, values, seed, limits), once(seed))[0] as Input;
}

/**
 * Searches for a simpler input that still fails. Skips inputs that were edited or already shrunk, as their
 * seed no longer matches.
 */
export async function shrinkInput(
  route: Route,
  values: Values,
  input: Input,
  stillFails: (simpler: Input) => Promise<boolean>,
): Promise<void> {
  const { seed } = input;
  if (typeof seed !== "number" || !isDeepStrictEqual(input, drawInput(route, values, seed))) return;
  let calls = 0;
  const errors: unknown[] = [];
  const passes = fc.asyncProperty(inputArbitrary(route, values, seed), async (simpler) => {
    if (calls++ === 0) return false;
    if (calls > SHRINK_ATTEMPTS_MAX || errors.length > 0) return true;
    return (await stillFails(simpler).catch((error: unknown) => void errors.push(error))) !== true;
  });
  await fc.check(passes, once(seed));
  if (errors.length > 0) throw errors[0];
}
