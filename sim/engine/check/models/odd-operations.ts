import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { canonicalText } from "./call.ts";
import type { Model } from "./model.ts";

/**
 * Detects operations with arguments or results that the guessed model would ignore. Checking them anyway
 * would give a verdict on a different history than the recorded one.
 */
export interface OddOperations {
  note(operation: RecordedOperation): void;
  /** Returns the error to report if this model would ignore part of an operation, and null otherwise. */
  problemFor(model: Model): HistoryProblem | null;
}

type Oddity = "question" | "refusal" | "number" | "answers" | "rows";

/** Operations that return a value and take no argument. */
const ASKING: ReadonlySet<string> = new Set(["read", "get", "dequeue"]);
/**
 * Operations whose result `false` means that the item was absent, and not that the operation was rejected.
 */
const REPEATABLE: ReadonlySet<string> = new Set(["delete", "remove", "contains"]);

export function createOddOperations(): OddOperations {
  /** For each kind of suspicious pattern, the first operation in which it appeared. */
  const found = new Map<Oddity, RecordedOperation>();
  const firstAnswers = new Map<string, string>();
  let hasRowsAdded = false;

  const add = (oddity: Oddity, operation: RecordedOperation): void => {
    if (!found.has(oddity)) found.set(oddity, operation);
  };

  return {
    note(operation) {
      const { f, input, output, result, unread } = operation;
      if (f === "add" && typeof input === "object" && input !== null) hasRowsAdded = true;
      if (result !== "ok" || unread !== undefined) return;
      if (ASKING.has(f)) {
        if (!isEmpty(input) && canonicalText(input) !== canonicalText(output)) add("question", operation);
        if (Array.isArray(output) && output.some((member) => typeof member === "object" && member !== null)) {
          add("rows", operation);
        }
        return;
      }
      if (
        output === null ||
        output === true ||
        output === input ||
        canonicalText(output) === canonicalText(input)
      )
        return;
      if (output === false) {
        if (!REPEATABLE.has(f)) add("refusal", operation);
        return;
      }
      if (typeof output === "number") add("number", operation);
      const text = canonicalText(output);
      if ((firstAnswers.get(f) ?? text) !== text) add("answers", operation);
      firstAnswers.set(f, text);
    },
    problemFor({ name }) {
      const oddities: Oddity[] = ["question"];
      if (name !== "set") oddities.push("refusal");
      if (name === "counter" || name === "lock") oddities.push("number", "answers");
      if (name === "set" && !hasRowsAdded) oddities.push("rows");
      for (const oddity of oddities) {
        const operation = found.get(oddity);
        if (operation !== undefined) return problemOf(oddity, operation, name);
      }
      return null;
    },
  };
}

/** Whether the value is a placeholder that programs write for a missing argument. */
function isEmpty(value: Data): boolean {
  return value === null || value === "" || value === 0 || value === false || canonicalText(value) === "[]";
}

function problemOf(
  oddity: Oddity,
  { line, f, input, output }: RecordedOperation,
  model: string,
): HistoryProblem {
  const answer = canonicalText(output);
  const texts: Readonly<Record<Oddity, string>> = {
    question:
      `the ${f} is called with ${canonicalText(input)}: if that argument names the object to read, write it as the :key of each ` +
      `event, or each value as a pair of key and value; --model ${model} ignores it`,
    refusal: `the ${f} returned false: if it did not happen, its type is :fail, not :ok; --model ${model} treats it as successful`,
    number: `the ${f} returned ${answer}: ${MORE}; --model ${model} ignores it`,
    answers: `the ${f} returned ${answer}, and another ${f} returned a different value: ${MORE}; --model ${model} ignores it`,
    rows:
      `the ${f} returned rows that no operation adds, and rows whose columns change together cannot be checked; ` +
      `--model ${model} treats each row as a set member`,
  };
  return new HistoryProblem(line, texts[oddity]);
}

const MORE = "perhaps a new value, a permit or a token, which is not judged here";
