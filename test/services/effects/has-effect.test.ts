import { expect, test } from "vitest";
import type { LiveCall } from "../../../sim/services/calls/live-call.ts";
import { ResultRows } from "../../../sim/services/databases/sql/describe-sql.ts";
import { createChangeLog } from "../../../sim/services/effects/change-log.ts";
import { hasEffect, hasEffectInDatabase, type SeenChange } from "../../../sim/services/effects/has-effect.ts";
import type { ProgramInstance } from "../../../sim/services/nodejs/program-instance.ts";

/** @param kind its second word is what it writes to */
function changesOf(kind: string, summary = "UPDATE 1", protocol = "postgres"): SeenChange[] {
  const program = { machine: { disk: { files: { observe() {} } } } } as unknown as ProgramInstance;
  const calls: unknown[] = [];
  const changes = createChangeLog(new Map([["api", program]]), () => calls as LiveCall[])();
  const request = { protocol, kind, access: { reads: [], writes: [kind.split(" ")[1]] } };
  calls.push({
    from: "api",
    to: "db",
    request,
    answer: new ResultRows().answer("OK", summary),
    transaction: null,
  });
  return changes();
}

const LAST_SEEN = "UPDATE users SET seen = ?";

test.each([
  ["POST /cards", "UPDATE cards SET credit_limit = ?", "UPDATE 1", true],
  ["POST /grades", "UPDATE assessments SET grade = ?", "UPDATE 1", true],
  ["POST /sessions", "UPDATE sessions SET room = ?", "UPDATE 1", true],
  ["POST /cards", "UPDATE sessions SET flash = ?", "UPDATE 1", false],
  ["POST /cards", "UPDATE cards SET name = ?", "UPDATE 0", false],
  ["POST /cards", LAST_SEEN, "UPDATE 1", false],
])(
  "%s, with the statement %s and the result %s, counts as having changed data: %s",
  (label, statement, answer, expected) => {
    expect(hasEffect(label, changesOf(statement, answer), [changesOf(LAST_SEEN)])).toBe(expected);
  },
);

test("a route that only sets a Redis key counts as having an effect, but not as changing a database", () => {
  const changes = changesOf("SET results:*", "OK", "redis");
  expect([hasEffect, hasEffectInDatabase].map((has) => has("POST /search", changes, []))).toEqual([
    true,
    false,
  ]);
});
