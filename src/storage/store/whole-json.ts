/**
 * JSON of a value that comes back as it was. `JSON.stringify` drops what it has no form for, or makes something else of
 * it, without a word: a `Map` becomes `{}`, `NaN` becomes null. Here that is refused, with the place where it is.
 *
 * A property that is undefined counts as none, since whoever reads it finds the same.
 */
import { InvalidArgumentError, messageOf } from "../../base/errors.ts";

/**
 * Lists of up to so many items are looked through for named properties, as the result of `match` has them. In longer
 * ones that would take several times as long as to write them.
 */
const NAMED_LIST_LENGTH_MAX = 1000;

/** @throws InvalidArgumentError that names what would be lost, and where it is */
export function jsonOf(
  value: unknown,
  advice = "keep plain data in its place, or use the option serializer",
): string {
  const walk = new Walk();
  let loss: string | null;
  try {
    loss = walk.lossIn(value);
    if (loss === null) return walk.hasNegativeZero ? written(value) : JSON.stringify(value);
  } catch (error) {
    const reason = error instanceof RangeError ? "it is nested too deeply" : messageOf(error);
    throw refusal(`the value cannot be kept as JSON: ${reason}`);
  }
  throw refusal(`${walk.place()} cannot be kept as JSON: ${loss}; ${advice}`);
}

/** An object on the way to the part that is looked at. */
interface Level {
  readonly object: Readonly<Record<string | number, unknown>>;
  /** Null for a list. */
  readonly names: readonly string[] | null;
  readonly size: number;
  readonly outer: Level | null;
  next: number;
}

/** Looks at each part of a value. Without recursion, since `JSON.stringify` gets deeper than that would. */
class Walk {
  hasNegativeZero = false;
  private level: Level | null = null;
  private readonly around = new Set<object>();

  /** What would be lost, in words, or null. Where it is, `place` tells then. */
  lossIn(value: unknown): string | null {
    let loss = this.lossOf(value);
    while (loss === null && this.level !== null) {
      const { level } = this;
      if (level.next === level.size) {
        this.around.delete(level.object);
        this.level = level.outer;
        continue;
      }
      const part = level.object[nameIn(level, level.next++)];
      if (typeof part === "string" || (part === undefined && level.names !== null)) continue;
      loss = this.lossOf(part);
    }
    return loss;
  }

  place(): string {
    const steps: string[] = [];
    for (let { level } = this; level !== null; level = level.outer) {
      steps.push(step(nameIn(level, level.next - 1)));
    }
    return `value${steps.toReversed().join("")}`;
  }

  private lossOf(part: unknown): string | null {
    switch (typeof part) {
      case "number":
        if (part === 0 && Object.is(part, -0)) this.hasNegativeZero = true;
        return Number.isFinite(part) ? null : `it is ${part}`;
      case "object":
        return part === null ? null : this.enter(part);
      case "undefined": {
        const { level } = this;
        return level === null || level.next - 1 in level.object
          ? "it is undefined"
          : "it is a hole in a list";
      }
      case "bigint":
      case "symbol":
      case "function":
        return `it is a ${typeof part}`;
      case "string":
      case "boolean":
        return null;
    }
  }

  private enter(object: object): string | null {
    if (this.around.has(object)) return "it is an object that it is a part of";
    const isList = Array.isArray(object);
    if (!(isList ? isPlainList(object) : isPlainObject(object))) return `it is ${nameOf(object)}`;
    const symbols = Object.getOwnPropertySymbols(object);
    const symbol = symbols.length === 0 ? undefined : symbols.find((each) => isEnumerable(object, each));
    if (symbol !== undefined) return `it has the property ${String(symbol)}`;
    const names = isList && object.length > NAMED_LIST_LENGTH_MAX ? [] : Object.keys(object);
    const size = isList ? object.length : names.length;
    // The items of a list come first.
    if (names.length > size) return `it is a list that has the property "${names[size]}"`;
    this.around.add(object);
    this.level = {
      object: object as Level["object"],
      names: isList ? null : names,
      size,
      outer: this.level,
      next: 0,
    };
    return null;
  }
}

function isEnumerable(object: object, name: symbol): boolean {
  return Object.prototype.propertyIsEnumerable.call(object, name);
}

function nameIn({ names }: Level, place: number): string | number {
  return names === null ? place : (names[place] as string);
}

function refusal(problem: string): InvalidArgumentError {
  return new InvalidArgumentError("invalid-value", problem);
}

/** Made by `{}` or without a prototype, here or in another realm, such as that of a test runner. */
function isPlainObject(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === null || prototype === Object.prototype) return true;
  return Object.getPrototypeOf(prototype) === null && Object.hasOwn(prototype as object, "isPrototypeOf");
}

/** The prototype of lists is a list itself, in every realm; that of a class made from them is not. */
function isPlainList(value: readonly unknown[]): boolean {
  return Array.isArray(Object.getPrototypeOf(value));
}

/** What to do about those that are met most. */
const ADVICE: Readonly<Record<string, string>> = {
  Promise: " (is an await missing?)",
  Date: " (its getTime() or toISOString() can be kept)",
  Map: " ([...map] can be kept)",
  Set: " ([...set] can be kept)",
};

function nameOf(value: object): string {
  const { constructor } = value as { readonly constructor?: unknown };
  const name = typeof constructor === "function" ? constructor.name : "";
  // Rows of a database, say.
  const isOwnClass = Object.prototype.toString.call(value) === "[object Object]";
  const advice = ADVICE[name] ?? (isOwnClass ? " (its fields can, as { ...it })" : "");
  return `an object of ${name === "" ? "a class" : `the class ${name}`}${advice}`;
}

const PLAIN_NAME = /^[\p{ID_Start}$_][\p{ID_Continue}$]*$/u;

function step(place: string | number): string {
  if (typeof place === "string" && PLAIN_NAME.test(place)) return `.${place}`;
  return `[${JSON.stringify(place)}]`;
}

/** The same text, but "-0" for what `JSON.stringify` writes as "0". Slower. */
function written(value: unknown): string {
  if (Object.is(value, -0)) return "-0";
  if (Array.isArray(value)) return `[${value.map(written).join()}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  const fields = Object.entries(value).filter(([, part]) => part !== undefined);
  return `{${fields.map(([name, part]) => `${JSON.stringify(name)}:${written(part)}`).join()}}`;
}
