/** Tests loaders that depend on loads that other callers have started. */
import { ms } from "@phyxius/clock";
import { InvalidArgumentError } from "../../../../src/index.ts";
import { createPick, type End, endOf, type ApiCall, API_NAMESPACE, must } from "./api-call.ts";
import { load } from "./load-methods.ts";

const NAMES = ["one", "two", "three", "four"];
const PAUSES_MS = 4;
/**
 * The longest delay after which a finished loader requests its own key again, while its value is still being
 * stored.
 */
const LATER_MS = 3;

/** The dependency graph: for each loader index, the indexes of the loaders whose values it needs. */
type Needs = readonly (readonly number[])[];

function allNeeded(needs: Needs, place: number, found = new Set<number>()): ReadonlySet<number> {
  for (const other of needs[place] ?? []) {
    if (found.has(other)) continue;
    found.add(other);
    allNeeded(needs, other, found);
  }
  return found;
}

/**
 * Checks that a nested load is rejected exactly if it closes a dependency cycle, whichever callers started
 * the other loads.
 */
export async function waitForLoaders({ cache, clock, id, isUndisturbed, left }: ApiCall): Promise<void> {
  const part = cache.namespace(API_NAMESPACE);
  const pick = createPick(id);
  const mayCircle = pick(2) === 0;
  const needs: Needs = NAMES.map((_, place) =>
    NAMES.map((_name, other) => other).filter((other) => (mayCircle || other > place) && pick(3) === 0),
  );
  const isCircle = NAMES.some((_, place) => allNeeded(needs, place).has(place));
  const hasAnswered = new Set<number>();
  const afterwards: Promise<End<void>>[] = [];
  let refusals = 0;

  async function ask(place: number, above: readonly number[] = []): Promise<void> {
    const key = `${NAMES[place]} needed by ${id}`;
    const value = await load(pick(6), part, key, () => answer(key, place, above), left());
    must(value === key, `"${value}" was loaded for "${key}"`);
  }

  async function answer(key: string, place: number, above: readonly number[]): Promise<string> {
    // The cache failed to detect a cycle, which is reported below. Recursing further would exhaust the heap.
    if (above.includes(place)) return key;
    await clock.sleep(ms(pick(PAUSES_MS)));
    for (const { error } of await Promise.all(
      (needs[place] ?? []).map((other) => endOf(ask(other, [...above, place]))),
    )) {
      if (error instanceof InvalidArgumentError && error.code === "invalid-loader") refusals++;
      else if (error !== null) throw error;
    }
    // Request the loader's own key again after it has returned. The cache must not mistake that for a cycle.
    if (!hasAnswered.has(place))
      afterwards.push(endOf(clock.sleep(ms(1 + pick(LATER_MS))).then(() => ask(place))));
    hasAnswered.add(place);
    return key;
  }

  const asked = NAMES.map((_, place) => endOf(clock.sleep(ms(pick(PAUSES_MS))).then(() => ask(place))));
  const ends = await Promise.all(asked);
  for (const later of afterwards) ends.push(await later);
  const failed = ends.find(({ error }) => error !== null);
  const text = JSON.stringify(needs);
  must(isCircle || refusals === 0, `loaders that need ${text} do not wait for themselves, and were refused`);
  if (failed !== undefined) {
    must(!isUndisturbed, `loaders that need ${text} ended with ${String(failed.error)}`);
    throw failed.error;
  }
  must(!isCircle || refusals > 0, `loaders that need ${text} wait for themselves, and were not refused`);
}
