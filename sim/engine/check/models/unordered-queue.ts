import { callOf, canonicalText } from "./call.ts";
import { defineModel, type Model } from "./model.ts";
import { findQueueFlaw, listOf } from "./queue.ts";

/**
 * The texts of what waits in it, and a `TAKEN` for each dequeue of which nobody knows what it took: that may be any entry
 * before it. What stands between two of them is in the order of the texts.
 */
type State = readonly string[];

/** No text of a value. */
const TAKEN = "?";

export const unorderedQueue: Model = defineModel<State>({
  name: "unordered-queue",
  summary: "A queue whose entries come out in any order; a dequeue of nil found it empty.",
  names: { enqueue: "enqueue", dequeue: "dequeue" },
  queries: [],
  initial: (given) => [...listOf(given ?? [])].sort(),
  prepare(operation, f) {
    if (operation.result === "fail") return null;
    const call = callOf(operation, f);
    return f === "enqueue" ? { ...call, output: null } : { ...call, input: null };
  },
  step(state, { f, input, output, isAnswered }) {
    if (f === "enqueue") return withEntry(state, canonicalText(input));
    // Where all may have been taken already, one more says nothing.
    if (!isAnswered) return mayBeEmpty(state) ? state : [...state, TAKEN];
    if (output === null) return mayBeEmpty(state) ? [] : undefined;
    // Of equal entries the last is given, since more may have taken the first.
    const at = state.lastIndexOf(canonicalText(output));
    return at === -1 ? undefined : state.toSpliced(at, 1);
  },
  identify: (state) => `[${state.join(" ")}]`,
  findFlaw: findQueueFlaw,
});

function withEntry(state: State, entry: string): State {
  let at = state.length;
  while (at > 0 && state[at - 1] !== TAKEN && (state[at - 1] as string) > entry) at--;
  return [...state.slice(0, at), entry, ...state.slice(at)];
}

/** Whether each entry may be what a later dequeue took. */
function mayBeEmpty(state: State): boolean {
  let taken = 0;
  for (const entry of state.toReversed()) {
    taken += entry === TAKEN ? 1 : -1;
    if (taken < 0) return false;
  }
  return true;
}
