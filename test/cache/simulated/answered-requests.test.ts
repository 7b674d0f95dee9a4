import { expect, test } from "vitest";
import { createAnswerWatch } from "../../../sim/cache/monitors/request-hooks.ts";

test("an answer names who has asked, and what", () => {
  const watch = createAnswerWatch("n1");
  watch.heard("n2", { incarnation: 4, request: 7 });
  const answer = { type: "pong", requester: 4, request: 7 } as const;
  expect(watch.answers("n2", answer)).toBe(null);
  // Goes with what is told without a question.
  expect(watch.answers("n3", { ...answer, request: 0 })).toBe(null);
  const wrong = /^n1 sent a "pong" to n[23], which had asked for nothing under that number in that life$/;
  expect(watch.answers("n3", answer)).toMatch(wrong);
  expect(watch.answers("n2", { ...answer, requester: 5 })).toMatch(wrong);
  expect(watch.answers("n2", { ...answer, request: 8 })).toMatch(wrong);
});
