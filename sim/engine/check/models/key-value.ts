import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { type Call, callOf } from "./call.ts";
import { countBelow } from "../register/sorted-search.ts";
import { defineModel, type Model } from "./model.ts";

/** The key's string, or null if it is unset. An unset key may be read as null or as the empty string. */
type State = string | null;

/**
 * A placeholder for all strings with which no read result begins. No read can tell such strings apart before
 * the next put.
 */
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
    // In sorted order, the strings that start with `state` come directly after it, so one binary search is
    // enough.
    return (state) =>
      state === null || found[countBelow(found, state)]?.startsWith(state) === true ? state : UNREAD;
  },
  identify: (state) => (state === UNREAD ? "a text that nobody read" : JSON.stringify(state)),
  fits: (operations) => operations.every(({ input, output }) => isText(input) && isText(output)),
  found: ({ f, output }) => (f === "get" ? output : undefined),
});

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
