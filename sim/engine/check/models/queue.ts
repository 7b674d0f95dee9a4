import type { Data } from "../formats/recorded-history.ts";
import { HistoryProblem } from "../formats/history-problem.ts";
import { callOf, canonicalText } from "./call.ts";
import { defineModel, type Flaw, type Model, type PlacedCall } from "./model.ts";

/** The texts of what waits in it, the oldest first. */
type State = readonly string[];

export const queue: Model = defineModel<State>({
  name: "queue",
  summary: "First in, first out; a dequeue of nil found it empty.",
  names: { enqueue: "enqueue", dequeue: "dequeue" },
  queries: [],
  initial: (given) => listOf(given ?? []),
  prepare(operation, f) {
    if (operation.result === "fail") return null;
    const call = callOf(operation, f);
    return f === "enqueue" ? { ...call, output: null } : { ...call, input: null };
  },
  step(state, { f, input, output, isAnswered }) {
    if (f === "enqueue") return [...state, canonicalText(input)];
    const [oldest, ...others] = state;
    if (!isAnswered) return others;
    if (oldest === undefined) return output === null ? state : undefined;
    return output !== null && canonicalText(output) === oldest ? others : undefined;
  },
  identify: (state) => `[${state.join(" ")}]`,
  findFlaw: findQueueFlaw,
});

/** The texts of the entries of a list. */
export function listOf(value: Data): State {
  if (Array.isArray(value)) return value.map(canonicalText);
  throw new HistoryProblem(0, `a queue begins with a list, got ${canonicalText(value)}`);
}

/** An entry that was taken out more often than anybody had begun to put it in. */
export function findQueueFlaw(calls: readonly PlacedCall[], initial: State): Flaw | null {
  /** By entry: when each of its enqueues was called, the first first. */
  const putAt = new Map<string, number[]>();
  const put = (entry: string, at: number): void => {
    const others = putAt.get(entry);
    if (others === undefined) putAt.set(entry, [at]);
    else others.push(at);
  };
  for (const entry of initial) put(entry, Number.NEGATIVE_INFINITY);
  for (const { call, callAt } of calls) if (call.f === "enqueue") put(canonicalText(call.input), callAt);

  const dequeues = [...calls.entries()]
    .filter(([, { call }]) => call.f === "dequeue" && call.isAnswered && call.output !== null)
    .sort(([, a], [, b]) => a.returnAt - b.returnAt);
  const takenOf = new Map<string, number>();
  for (const [index, { call, returnAt }] of dequeues) {
    const entry = canonicalText(call.output);
    const taken = takenOf.get(entry) ?? 0;
    const calledAt = putAt.get(entry)?.[taken] ?? Number.POSITIVE_INFINITY;
    if (calledAt > returnAt) {
      const what =
        taken === 0 ? "which nobody had put in" : "which had been taken out as often as it was put in";
      return { call: index, what: `returned ${entry}, ${what}` };
    }
    takenOf.set(entry, taken + 1);
  }
  return null;
}
