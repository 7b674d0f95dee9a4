/**
 * Serializes a value as JSON only if it survives a round trip. `JSON.stringify` silently drops or alters
 * unsupported data: a `Map` becomes `{}`, and `NaN` becomes null. This module rejects such values, and
 * reports the path of the offending part.
 *
 * A property whose value is undefined is allowed and omitted, since reading it gives the same result.
 */
import { InvalidArgumentError, messageOf } from "../../base/errors.ts";

/**
 * Arrays up to this length are checked for named properties, such as those on the result of `String.match`.
 * For longer arrays, the check would take several times as long as serializing them.
 */
const NAMED_LIST_LENGTH_MAX = 1000;
/** Up to this depth, a linear search for a cycle is cheaper than a `Set`. */
const SEARCHED_DEPTH_MAX = 16;

/** @throws InvalidArgumentError with the path and the kind of any data that JSON would lose */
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

interface Level {
  readonly object: Readonly<Record<string | number, unknown>>;
  /** The object's property names, or null for an array. */
  readonly names: readonly string[] | null;
  readonly size: number;
  readonly outer: Level | null;
  next: number;
}

/**
 * Checks every part of a value. It uses no recursion, which would overflow the stack earlier than
 * `JSON.stringify` does.
 */
class Walk {
  hasNegativeZero = false;
  private level: Level | null = null;
  /** The objects that contain the current part. Null while the value is shallow enough to search `level`. */
  private around: Set<object> | null = null;

  /**
   * Describes the first part that JSON would lose, or returns null. Afterwards, `place` returns the path to
   * that part.
   */
  lossIn(value: unknown): string | null {
    let loss = this.lossOf(value);
    while (loss === null && this.level !== null) {
      const { level } = this;
      if (level.next === level.size) {
        this.around?.delete(level.object);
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

  private isInside(object: object): boolean {
    if (this.around !== null) return this.around.has(object);
    let depth = 0;
    for (let { level } = this; level !== null; level = level.outer, depth++)
      if (level.object === object) return true;
    if (depth > SEARCHED_DEPTH_MAX) {
      this.around = new Set();
      for (let { level } = this; level !== null; level = level.outer) this.around.add(level.object);
    }
    return false;
  }

  private enter(object: object): string | null {
    if (this.isInside(object)) return "it is an object that it is a part of";
    const isList = Array.isArray(object);
    if (!(isList ? isPlainList(object) : isPlainObject(object))) return `it is ${nameOf(object)}`;
    const symbols = Object.getOwnPropertySymbols(object);
    const symbol = symbols.length === 0 ? undefined : symbols.find((each) => isEnumerable(object, each));
    if (symbol !== undefined) return `it has the property ${String(symbol)}`;
    const names = isList && object.length > NAMED_LIST_LENGTH_MAX ? [] : Object.keys(object);
    const size = isList ? object.length : names.length;
    // `Object.keys` lists an array's indices first, so any further key is a named property.
    if (names.length > size) return `it is a list that has the property "${names[size]}"`;
    this.around?.add(object);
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

/**
 * Whether the object is a literal or has no prototype. It may come from another realm, such as a test
 * runner's.
 */
function isPlainObject(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === null || prototype === Object.prototype) return true;
  return Object.getPrototypeOf(prototype) === null && Object.hasOwn(prototype as object, "isPrototypeOf");
}

/**
 * Detects subclasses of `Array` in any realm: `Array.prototype` is an array itself, but a subclass's
 * prototype is not.
 */
function isPlainList(value: readonly unknown[]): boolean {
  return Array.isArray(Object.getPrototypeOf(value));
}

/** Hints in the error message for the most common unsupported classes. */
const ADVICE: Readonly<Record<string, string>> = {
  Promise: " (is an await missing?)",
  Date: " (its getTime() or toISOString() can be kept)",
  Map: " ([...map] can be kept)",
  Set: " ([...set] can be kept)",
};

function nameOf(value: object): string {
  const { constructor } = value as { readonly constructor?: unknown };
  const name = typeof constructor === "function" ? constructor.name : "";
  // Instances of user-defined classes, such as database rows, can be stored by copying their fields.
  const isOwnClass = Object.prototype.toString.call(value) === "[object Object]";
  const advice = ADVICE[name] ?? (isOwnClass ? " (its fields can, as { ...it })" : "");
  return `an object of ${name === "" ? "a class" : `the class ${name}`}${advice}`;
}

const PLAIN_NAME = /^[\p{ID_Start}$_][\p{ID_Continue}$]*$/u;

function step(place: string | number): string {
  if (typeof place === "string" && PLAIN_NAME.test(place)) return `.${place}`;
  return `[${JSON.stringify(place)}]`;
}

/** A slower `JSON.stringify` that preserves -0. */
function written(value: unknown): string {
  if (Object.is(value, -0)) return "-0";
  if (Array.isArray(value)) return `[${value.map(written).join()}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  const fields = Object.entries(value).filter(([, part]) => part !== undefined);
  return `{${fields.map(([name, part]) => `${JSON.stringify(name)}:${written(part)}`).join()}}`;
}
