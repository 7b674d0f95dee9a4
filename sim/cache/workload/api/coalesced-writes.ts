/** Several callers write a key at the same time through one node, which may do it for all of them at once. */
import { CacheError, StoreFullError } from "../../../../src/index.ts";
import { endOf, type ApiCall, API_NAMESPACE, FOREVER_MS, isFailure, must } from "./api-call.ts";

/** Less than most writes take, so this caller gives up while the others wait. */
const HURRIED_MS = 1;

/** The final value is that of one of the writes, and not of one that definitely failed. */
export async function writeTogether({ cache, id, clock, number, isCalm, left }: ApiCall): Promise<void> {
  // Outside of all namespaces, where a write has nothing to look up first.
  const key = `${API_NAMESPACE} written together by ${id}`;
  const { deadlineMs } = left();
  const hurried = { deadlineMs: Math.min(HURRIED_MS, deadlineMs) };
  const set = (value: string, limit = left()) => endOf(cache.set(key, value, FOREVER_MS, limit));
  const startMs = clock.now().monoMs;
  const isDeleted = number % 2 === 0;
  const ends = await Promise.all([
    set("first"),
    set("second"),
    set("third"),
    isDeleted ? endOf(cache.delete(key, hurried)) : set("fourth", hurried),
  ]);
  const isFull = ends.some(({ error }) => error instanceof StoreFullError);
  const isLate = clock.now().monoMs - startMs >= deadlineMs;
  must(
    !(isCalm && isFull && isLate),
    `there was no room for one of several writes of "${key}", and another one never came to its turn`,
  );
  for (const { error } of ends) if (error !== null && !isFailure(error)) throw error;
  const names = ["first", "second", "third", isDeleted ? undefined : "fourth"];
  const mayBeThere = names.filter((_, place) => mayHaveHappened(ends[place]?.error));
  // Nothing was there before.
  if (ends.every(({ error }) => error !== null)) mayBeThere.push(undefined);
  const { value } = await cache.read<string>(key, left());
  must(
    mayBeThere.includes(value),
    `"${String(value)}" was found after several callers had written "${key}", of whom it can only be ${mayBeThere.join(" or ")}`,
  );
}

function mayHaveHappened(error: unknown): boolean {
  return error === null || (error instanceof CacheError && error.code === "indeterminate");
}
