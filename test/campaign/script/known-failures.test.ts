import { expect, test } from "vitest";
import {
  type FailedRun,
  type KnownFailure,
  KnownFailures,
  knownFailuresOf,
} from "../../../sim/campaign/script/known-failures.ts";
import type { TrackedCall } from "../../../sim/campaign/script/tracked-call.ts";

const call = (name: string, startMs: number, endMs: number): TrackedCall => ({
  kind: "call",
  call: `${name} on n1`,
  nth: 1,
  startUs: 1000 * startMs,
  end: { atUs: 1000 * endMs, result: "ok" },
});

/** A pause begins after the first call, and delays the second. */
const run: FailedRun = {
  notes: { failure: { error: new Error("Not equal:\n\n\u001B[32m2\u001B[39m !== 10\n") } },
  violations: [],
  calls: [call('get("a")', 0, 5), call('set("b")', 5, 310), call('set("c")', 310, 315)],
  happened: [{ call: 'get("a") on n1', moment: "after", kind: "pause", lastsMs: 300 }],
  outcome: { record: { plan: { faults: [{ endMs: 305 }] } } },
};

test.each<[KnownFailure, boolean]>([
  [{ error: "Not equal: 2 !== 10", calls: ['get("a")'] }, true],
  [{ error: /\d !== /g, calls: [/^set/] }, true],
  [{ error: "2 !== 1", calls: [] }, false],
  [{ error: "Not equal", calls: ['get("a")', 'set("c")'] }, false],
])("the entry %o accepts the run: %s", (entry, isAccepted) => {
  expect(new KnownFailures([entry]).accept(run)).toBe(isAccepted);
});

test("a printed entry accepts another timestamp, but not another count", () => {
  const failing = (message: string): FailedRun => ({
    ...run,
    notes: { failure: { error: new Error(message) } },
  });
  const known = new KnownFailures(knownFailuresOf(failing("+ { count: 2, at: 1767225601582 }")));
  expect(known.accept(failing("+ { count: 2, at: 1767225609999 }"))).toBe(true);
  expect(known.accept(failing("+ { count: 0, at: 1767225601582 }"))).toBe(false);
});

test("a known error does not excuse a violation in the same run", () => {
  const worse = { ...run, violations: [{ invariant: "linearizable" }] };
  expect(new KnownFailures(knownFailuresOf(run)).accept(worse)).toBe(false);
  expect(new KnownFailures(knownFailuresOf(worse)).accept(worse)).toBe(true);
});

test.each([
  ["timeout", "knownFailures: expected a list"],
  [["timeout"], "knownFailures[0]"],
  [[{ error: " ", calls: [] }], "knownFailures[0]: error: expected"],
  [[{ error: "timeout" }], "knownFailures[0]: calls: expected"],
])("rejects the option %j", (given, message) => {
  expect(() => new KnownFailures(given as never)).toThrow(message);
});

test("a printed entry does not accept the same message from another line", () => {
  const failing = (error: Error): FailedRun => ({ ...run, notes: { failure: { error } } });
  const visits = failing(new Error("2 !== 1"));
  const mails = failing(new Error("2 !== 1"));
  const known = new KnownFailures(knownFailuresOf(visits));
  expect([known.accept(visits), known.accept(mails)]).toEqual([true, false]);
  expect(knownFailuresOf(visits)[0]?.line).toContain("const visits");
});
