import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data } from "../formats/recorded-history.ts";
import { callOf, canonicalText } from "./call.ts";
import { defineModel, type Flaw, type Model, type PlacedCall } from "./model.ts";

/** The set's members as canonical text, sorted. */
type State = readonly string[];

export const set: Model = defineModel<State>({
  name: "set",
  summary: "Members that are added and removed; read lists them all, contains asks for one.",
  // `write` is an alias of `add` only if the user selects this model explicitly. `fits` prevents the model
  // from being chosen automatically for a history that uses `write`.
  names: {
    add: "add",
    broadcast: "add",
    insert: "add",
    write: "add",
    remove: "remove",
    read: "read",
    contains: "contains",
  },
  queries: ["read", "contains"],
  initial: (given) => [...new Set(membersOf(given ?? [], 0))],
  prepare(operation, f, { nilRead }) {
    const { result, output, line } = operation;
    if (result === "fail") return null;
    if (f === "add" || f === "remove") return { ...callOf(operation, f), output: null };
    if (output === null && nilRead === "unknown") return null;
    if (f === "read") membersOf(output, line);
    else if (typeof output !== "boolean") {
      throw new HistoryProblem(line, `contains answers true or false, got ${canonicalText(output)}`);
    }
    return f === "read" ? { ...callOf(operation, f), input: null } : callOf(operation, f);
  },
  step(state, { f, input, output }) {
    // A read that lists a member twice matches no state, so it is always a violation.
    if (f === "read") return identify(membersOf(output, 0)) === identify(state) ? state : undefined;
    const member = canonicalText(input);
    const isThere = state.includes(member);
    if (f === "contains") return output === isThere ? state : undefined;
    if (f === "add") return isThere ? state : [...state, member].sort();
    return isThere ? state.filter((other) => other !== member) : state;
  },
  identify,
  fits: (operations) =>
    operations.every(
      ({ f, output }) => f !== "write" && (f !== "read" || output === null || Array.isArray(output)),
    ),
  found: ({ f, output }) => (f === "read" ? output : undefined),
  findFlaw,
});

function identify(state: State): string {
  return `{${state.join(" ")}}`;
}

/** Converts a list to sorted canonical text, keeping duplicates. */
function membersOf(value: Data, line: number): State {
  if (Array.isArray(value)) return value.map(canonicalText).sort();
  throw new HistoryProblem(line, `a set is read as a list of its members, got ${canonicalText(value)}`);
}

/** Finds a read that lists a member twice, or returns a member before any add of it was called. */
function findFlaw(calls: readonly PlacedCall[], initial: State): Flaw | null {
  const addedAt = new Map<string, number>(initial.map((member) => [member, Number.NEGATIVE_INFINITY]));
  for (const { call, callAt } of calls) {
    const member = canonicalText(call.input);
    if (call.f === "add" && callAt < (addedAt.get(member) ?? Infinity)) addedAt.set(member, callAt);
  }
  for (const [index, { call, returnAt }] of calls.entries()) {
    const { f, input, output } = call;
    const listed = f === "read" ? membersOf(output, 0) : [];
    const twice = listed.find((member, at) => member === listed[at + 1]);
    if (twice !== undefined) return { call: index, what: `lists ${twice} twice` };
    const found = f === "contains" && output === true ? [canonicalText(input)] : listed;
    const invented = found.find((member) => (addedAt.get(member) ?? Infinity) > returnAt);
    if (invented !== undefined) return { call: index, what: `found ${invented}, which nobody had added` };
  }
  return null;
}
