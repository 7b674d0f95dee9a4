import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { type Call, callOf } from "./call.ts";
import { countBelow } from "../register/sorted-search.ts";
import { defineModel, type Model } from "./model.ts";

/** A text, or nothing yet: that reads as nothing or as the empty text. */
type State = string | null;

/** Stands for all texts that no read begins with: until the next put nobody can tell which one it is. */
const UNREAD = "\0unread";

export const keyValue: Model = defineModel<State>({
  name: "kv",
  summary: "Strings with put, append and get; each key is initially empty.",
  names: {
    get: "get",
    read: "get",
    put: "put",
    set: "put",
    write: "put",
    append: "append",
    delete: "delete",
  },
  queries: ["get"],
  initial: (given) => (given === undefined || given === null ? null : textOf(given, 0, "the beginning")),
  prepare(operation: RecordedOperation, f, { nilRead }): Call | null {
    const { result, line, input, output, isAbsent } = operation;
    if (result === "fail") return null;
    if (f === "get") {
      if (output === null && isAbsent !== true && nilRead === "unknown") return null;
      return { ...callOf(operation, f), input: null };
    }
    if (f !== "delete") textOf(input, line, f);
    return { ...callOf(operation, f), output: null };
  },
  step(state, { f, input, output }) {
    if (f === "get") return output === state || (output === "" && state === null) ? state : undefined;
    if (f === "delete") return null;
    const text = textOf(input, 0, f);
    return f === "put" ? text : (state ?? "") + text;
  },
  condense(calls) {
    const found = calls.flatMap(({ f, output }) =>
      f === "get" && typeof output === "string" ? [output] : [],
    );
    found.sort();
    // In their order the texts that begin with another one follow it at once.
    return (state) =>
      state === null || found[countBelow(found, state)]?.startsWith(state) === true ? state : UNREAD;
  },
  identify: (state) => (state === UNREAD ? "a text that nobody read" : JSON.stringify(state)),
  fits: (operations) => operations.every(({ input, output }) => isText(input) && isText(output)),
  found: ({ f, output }) => (f === "get" ? output : undefined),
});

/** A text, or nothing. */
function isText(value: Data): boolean {
  return value === null || typeof value === "string";
}

function textOf(value: Data, line: number, f: string): string {
  if (typeof value === "string") return value;
  const advice =
    f === "append"
      ? "lists that are appended to are not judged here, except by a model of your own (--model FILE)"
      : "--model register takes any value";
  throw new HistoryProblem(line, `${f}: expected a text, got ${JSON.stringify(value)}; ${advice}`);
}
