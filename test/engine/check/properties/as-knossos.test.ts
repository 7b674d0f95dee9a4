import fc from "fast-check";
import { expect, test } from "vitest";
import { checkBytes } from "../../../../sim/engine/check/check-bytes.ts";
import type { Data, RecordedOperation } from "../../../../sim/engine/check/formats/recorded-history.ts";
import { historyWriters } from "../../../../sim/engine/check/formats/write-history.ts";
import { canonicalText } from "../../../../sim/engine/check/models/call.ts";
import { hasOrder, recordedHistories } from "./recorded-histories.ts";

/**
 * What Knossos takes a cas-register for: it begins with nil, and a read of nil is right whatever is there.
 */
function step(state: string, { f, input, output }: RecordedOperation): string | undefined {
  if (f === "read") return output === null || canonicalText(output) === state ? state : undefined;
  if (f === "write") return canonicalText(input);
  const [from, to] = input as readonly [Data, Data];
  return canonicalText(from) === state ? canonicalText(to) : undefined;
}

test("a cas-register history in EDN gets the verdict that Knossos' rules give by brute force", async () => {
  const counts = { linearizable: 0, violation: 0, unknown: 0 };
  const writer = historyWriters.find(({ name }) => name === "edn");
  const property = fc.asyncProperty(
    recordedHistories("cas-register", { operationsMax: 7 }),
    async (drawn) => {
      const operations = drawn.filter(({ f }) => f !== "delete");
      fc.pre(operations.length > 0);
      const text = [...(writer?.write({ operations }) ?? [])].join("");
      const checked = await checkBytes([new TextEncoder().encode(text)], "h", {});
      if (!checked.ok) throw new Error(checked.problems.map(({ message }) => message).join());
      const { verdict } = checked.value.report;
      const happened = operations.filter(({ result }) => result !== "fail");
      const isRight = hasOrder(happened, "null", (state, index) =>
        step(state, happened[index] as RecordedOperation),
      );
      expect(verdict).toBe(isRight ? "linearizable" : "violation");
      counts[verdict]++;
    },
  );
  await fc.assert(property, { seed: 20261219, numRuns: 400 });
  expect(counts.linearizable).toBeGreaterThan(40);
  expect(counts.violation).toBeGreaterThan(40);
});
