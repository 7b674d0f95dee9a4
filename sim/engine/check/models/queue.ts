import type { Data } from "../formats/recorded-history.ts";
import { HistoryProblem } from "../formats/history-problem.ts";
import { pushTo } from "../../kernel/collections.ts";
import { callOf, canonicalText } from "./call.ts";
import { defineModel, type Flaw, type Model, type ModelSpec, type PlacedCall } from "./model.ts";

/** The queue's entries as canonical text, oldest first. */
type State = readonly string[];

const QUEUE = {
  names: { enqueue: "enqueue", dequeue: "dequeue" },
  queries: [],
  prepare(operation, f) {
    if (operation.result === "fail") return null;
    const call = callOf(operation, f);
    return f === "enqueue" ? { ...call, output: null } : { ...call, input: null };
  },
  identify: (state) => `[${state.join(" ")}]`,
  findFlaw: findQueueFlaw,
} satisfies Partial<ModelSpec<State>>;

export const queue: Model = defineModel<State>({
  name: "queue",
  summary: "First in, first out; a dequeue of nil found it empty.",
  ...QUEUE,
  initial: (given) => listOf(given ?? []),
  step(state, { f, input, output, isAnswered }) {
    if (f === "enqueue") return [...state, canonicalText(input)];
    const [oldest, ...others] = state;
    if (!isAnswered) return others;
    if (oldest === undefined) return output === null ? state : undefined;
    return output !== null && canonicalText(output) === oldest ? others : undefined;
  },
});

function listOf(value: Data): State {
  if (Array.isArray(value)) return value.map(canonicalText);
  throw new HistoryProblem(0, `the initial value of a queue must be a list, got ${canonicalText(value)}`);
}

/** Finds an entry that was dequeued more often than its enqueue had been called by then. */
function findQueueFlaw(calls: readonly PlacedCall[], initial: State): Flaw | null {
  /** For each entry, the call positions of its enqueues in ascending order. */
  const putAt = new Map<string, number[]>();
  for (const entry of initial) pushTo(putAt, entry, Number.NEGATIVE_INFINITY);
  for (const { call, callAt } of calls)
    if (call.f === "enqueue") pushTo(putAt, canonicalText(call.input), callAt);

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
        taken === 0
          ? "which nobody had enqueued"
          : "which had already been dequeued as often as it was enqueued";
      return { call: index, what: `returned ${entry}, ${what}` };
    }
    takenOf.set(entry, taken + 1);
  }
  return null;
}

/**
 * Marks an indeterminate dequeue in the state of an unordered queue. It may have removed any entry before the
 * marker. The entries between two markers are kept sorted.
 */
const TAKEN = "?";

export const unorderedQueue: Model = defineModel<State>({
  name: "unordered-queue",
  summary: "A queue whose entries come out in any order; a dequeue of nil found it empty.",
  ...QUEUE,
  initial: (given) => [...listOf(given ?? [])].sort(),
  step(state, { f, input, output, isAnswered }) {
    if (f === "enqueue") return withEntry(state, canonicalText(input));
    // A dequeue without a response may have removed an entry, which a `TAKEN` marker records. The marker is
    // redundant if the queue may already be empty.
    if (!isAnswered) return mayBeEmpty(state) ? state : [...state, TAKEN];
    if (output === null) return mayBeEmpty(state) ? [] : undefined;
    // Of several equal entries, remove the last. The earlier ones precede more `TAKEN` markers, so they are
    // more likely to be gone already.
    const at = state.lastIndexOf(canonicalText(output));
    return at === -1 ? undefined : state.toSpliced(at, 1);
  },
});

function withEntry(state: State, entry: string): State {
  let at = state.length;
  while (at > 0 && state[at - 1] !== TAKEN && (state[at - 1] as string) > entry) at--;
  return [...state.slice(0, at), entry, ...state.slice(at)];
}

/** Whether every entry can be matched with a later `TAKEN` marker. */
function mayBeEmpty(state: State): boolean {
  let taken = 0;
  for (const entry of state.toReversed()) {
    taken += entry === TAKEN ? 1 : -1;
    if (taken < 0) return false;
  }
  return true;
}
