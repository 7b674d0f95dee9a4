import { expect, test } from "vitest";
import { watchAnswers } from "../../../sim/cache/monitors/reported-answers.ts";
import type { GatherOptions, Operation, PolicyKit } from "../../../src/index.ts";
import type { StoreReply } from "../../../src/base/messages.ts";

/** What it is notified of when n2 has answered, and an error names these. */
function reportsOf(
  answered: readonly string[],
  said: string | null = "stored",
  incarnation = 1,
): readonly string[] {
  const reported: string[] = [];
  const targets = ["n2", "n3"];
  const call = {
    targets,
    replies: [null, null],
    request: { type: "store", request: 7 },
    onReply() {},
    answers: () => ({
      replicas: targets.map((node) => ({ node, said: answered.includes(node) ? said : null })),
      answered,
      silent: targets.filter((node) => !answered.includes(node)),
      needed: 2,
    }),
  };
  const kit = { self: "n1", gather: () => call, incarnations: { latestOf: () => incarnation } };
  const gather = watchAnswers(
    kit as unknown as PolicyKit,
    (contradiction) => void reported.push(contradiction),
  );
  const operation = { kind: "set", key: "k" } as Operation;
  const watched = gather(operation, {} as GatherOptions);
  const head = { incarnation: 1, request: 7, requester: 1, known: [] };
  const stored: StoreReply = { type: "store-reply", ...head, isStored: true };
  watched.onReply("n2", stored);
  watched.answers();
  return reported;
}

test("errors name those that have answered, and what they said", () => {
  expect(reportsOf(["n2"])).toEqual([]);
  expect(reportsOf([])).toEqual(['n1 told of a set of "k" that n2 was silent, which is not true']);
  expect(reportsOf(["n2"], "full")).toEqual([
    'n1 told of a set of "k" that n2 said "full", which is not true',
  ]);
  // It has restarted since.
  expect(reportsOf([], null, 2)).toEqual([]);
});
