import { expect, test } from "vitest";
import { noUnhandledRejection } from "../../../sim/engine/check/invariants/no-unhandled-rejection.ts";
import type { Rejection } from "../../../sim/engine/contract/invariant.ts";
import { record } from "./history-builder.ts";

function check(...rejections: readonly Rejection[]) {
  return noUnhandledRejection.check(record([], { rejections }));
}

test("accepts a run without uncaught errors", () => {
  expect(check()).toEqual([]);
});

test("reports every unhandled error, grouping identical ones", () => {
  const violations = check(
    { machine: null, message: "unhandled rejection: Error: lost" },
    { machine: "n2", message: "uncaught: TypeError: no" },
    { machine: null, message: "unhandled rejection: Error: lost" },
  );
  expect(violations.map(({ invariant, summary }) => [invariant, summary])).toEqual([
    ["no-unhandled-rejection", "The system did not catch 2 errors: unhandled rejection: Error: lost"],
    ["no-unhandled-rejection", "n2 did not catch 1 error: uncaught: TypeError: no"],
  ]);
});
