/**
 * The result of an effect: a value or an error.
 *
 * An error is a *failure* if it was returned, as `{ _tag: "Err", error }` or `fail(error)`, and a *defect* if
 * it was thrown. Both are an `Err` and can be caught, and `isDefect` tells them apart.
 */
export type Result<E, A> =
  { readonly _tag: "Ok"; readonly value: A } | { readonly _tag: "Err"; readonly error: E };

export type Err<E> = { readonly _tag: "Err"; readonly error: E };

/** How an operation ended. Its finalizers receive this. */
export type Cause = "ok" | "error" | "interrupted";

const DEFECT = Symbol("phyxius.effect.defect");

export function ok<A>(value: A): Result<never, A> {
  return { _tag: "Ok", value };
}

export function err<E>(error: E): Err<E> {
  return { _tag: "Err", error };
}

/** Creates an `Err` for a thrown error. The marker is invisible to `toEqual`, JSON and spreads. */
export function defect(error: unknown): Err<unknown> {
  const result = { _tag: "Err" as const, error };
  Object.defineProperty(result, DEFECT, { value: true });
  return result;
}

/** Whether the result's error was thrown, rather than returned as a failure. */
export function isDefect(result: Result<unknown, unknown>): boolean {
  return DEFECT in result;
}

/**
 * A function may return a `Result` or a plain value. Only an object with exactly the fields of a `Result`
 * counts as one.
 */
export function isResult(value: unknown): value is Result<unknown, unknown> {
  if (typeof value !== "object" || value === null || !("_tag" in value)) return false;
  return (value._tag === "Ok" && "value" in value) || (value._tag === "Err" && "error" in value);
}

export function isPromiseLike(value: unknown): value is PromiseLike<unknown> {
  return typeof value === "object" && value !== null && "then" in value && typeof value.then === "function";
}
