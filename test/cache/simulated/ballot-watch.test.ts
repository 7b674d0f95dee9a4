import { expect, test } from "vitest";
import { createBallotWatch } from "../../../sim/cache/monitors/request-hooks.ts";
import type { VoteRequest } from "../../../src/base/messages.ts";

/** What is wrong with the last of these questions, given as the number of the request and the ballot. */
function problemOf(...questions: readonly (readonly [request: number, counter: number])[]): string | null {
  const watch = createBallotWatch();
  const problems = questions.map(([request, counter]) => {
    const ballot = { counter, node: "n1", incarnation: 1 };
    const message: VoteRequest = {
      type: "vote",
      incarnation: 1,
      epoch: 1,
      configuration: null,
      request,
      ballot,
    };
    return watch("n1", message);
  });
  return problems.at(-1) ?? null;
}

test("a node that proposes members again needs a higher ballot", () => {
  expect(problemOf([1, 1], [5, 2])).toBeNull();
  expect(problemOf([1, 1], [5, 1])).toBe(
    "n1 proposed members again with a ballot that is no higher than before",
  );
});

test("a question may be repeated, and arrive after the next one", () => {
  expect(problemOf([1, 1], [1, 1])).toBeNull();
  expect(problemOf([5, 2], [1, 1])).toBeNull();
});
