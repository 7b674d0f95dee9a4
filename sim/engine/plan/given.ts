/**
 * Validates the arguments that programs pass to the library, since plain JavaScript callers have no type
 * checks.
 */
import { shown } from "./load/load-problem.ts";
import { alternatives, didYouMean, oneOf } from "../text/suggest.ts";

/**
 * Rejects unknown options of a call, which would otherwise be ignored silently.
 *
 * @param what the function that takes them, such as "run"
 * @throws RangeError
 */
export function optionsGiven<Options extends object>(
  what: string,
  given: Options | undefined,
  known: Readonly<Record<keyof Options, true>>,
): Options | Partial<Options> {
  if (given === undefined || given === null) return {};
  const names = Object.keys(known);
  if (typeof given !== "object" || Array.isArray(given)) {
    throw new RangeError(
      `${what}: expected options, an object with some of ${names.join(", ")}, got ${shown(given)}`,
    );
  }
  const unknown = Object.entries(given).find(([name, value]) => value !== undefined && !names.includes(name));
  if (unknown === undefined) return given;
  const [name] = unknown;
  throw new RangeError(
    `${what}: unknown option "${name}": expected ${alternatives(names)}${didYouMean(name, names)}`,
  );
}

/**
 * Returns the built-in object with this name, or the program's own object unchanged.
 *
 * @param what the kind of object, such as "invariants"
 * @param method a method that every object of the kind has
 * @throws RangeError with the most similar name
 */
export function named<Thing extends { readonly name: string }>(
  what: string,
  given: Thing | string,
  known: readonly Thing[],
  method: keyof Thing,
): Thing {
  if (typeof given === "object" && typeof given?.[method] === "function") return given;
  const found = known.find(({ name }) => name === given);
  if (found !== undefined) return found;
  const names = known.map(({ name }) => name);
  const meant = typeof given === "string" ? didYouMean(given, names) : "";
  throw new RangeError(`expected ${oneOf(what, names)}, got ${shown(given)}${meant}`);
}
