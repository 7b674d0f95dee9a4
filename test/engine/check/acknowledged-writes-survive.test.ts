import { describe, expect, test } from "vitest";
import { acknowledgedWritesSurvive } from "../../../sim/engine/check/invariants/acknowledged-writes-survive.ts";
import { certificateOf, history, record } from "./history-builder.ts";

const SETTLE_MS = 1000;

function violationsOf(...lines: readonly string[]) {
  return acknowledgedWritesSurvive.check(record(history(...lines), { settleMs: SETTLE_MS }));
}

/** The certificate of the only violation; empty when nothing is lost. */
function check(...lines: readonly string[]): readonly string[] {
  const violations = violationsOf(...lines);
  return violations.length === 0 ? [] : certificateOf(violations);
}

test("accepts a final read that returns the last acknowledged write", () => {
  expect(check("c1 set a 0..1", "c2 get a 1000..1001")).toEqual([]);
  expect(check("c1 set a 0..1", "c1 set b 2..3", "c2 get b 1000..1001")).toEqual([]);
});

test("reports a lost write when the final read finds nothing", () => {
  const violations = violationsOf("c1 set a 0..1", "c2 get - 1000..1001");
  expect(certificateOf(violations)).toEqual(["c1#1", "c2#1"]);
  expect(violations[0]).toMatchObject({
    invariant: "acknowledged-writes-survive",
    key: "k",
    summary:
      '"a", which set c1#1 wrote to "k" and n1 acknowledged at 1.000 ms, is lost: ' +
      "get c2#1 on n1 (1000.000 to 1001.000 ms) found nothing",
  });
});

test("reports a lost write when the final read finds an older value", () => {
  const lines = [
    "c1 set a 0..1",
    "c1 set b 2..3",
    "c1 set c 4..5",
    "c2 get a 1000..1001",
    "c2 get a 1002..1003",
  ];
  expect(check(...lines)).toEqual(["c1#1", "c1#3", "c2#1"]);
});

test("accepts either of two concurrent writes as the final value", () => {
  expect(check("c1 set a 0..2", "c2 set b 2..3", "c3 get a 1000..1001")).toEqual([]);
  expect(check("c1 set a 0..1.999", "c2 set b 2..3", "c3 get a 1000..1001")).not.toEqual([]);
});

test("does not report a lost write for a read that starts before the cluster has had time to recover", () => {
  expect(check("c1 set a 0..1", "c2 get - 999.999..1001")).toEqual([]);
});

test("accepts an unacknowledged write that is lost or takes effect late", () => {
  expect(check("c1 set a 0..1?", "c2 get - 1000..1001")).toEqual([]);
  expect(check("c1 set a 0..1!", "c2 get - 1000..1001")).toEqual([]);
  expect(check("c1 set a 0..1?", "c1 set b 2..3", "c2 get a 1000..1001")).toEqual([]);
});

test("reports a miss that follows an acknowledged write late in the run, but not one that overlaps the write", () => {
  expect(check("c1 set a 1100..1200", "c2 get - 1150..1250")).toEqual([]);
  expect(check("c1 set a 1100..1200", "c2 get - 1201..1250")).toEqual(["c1#1", "c2#1"]);
});

test("ignores failed and indeterminate reads", () => {
  expect(check("c1 set a 0..1", "c2 get - 1000..1001?", "c2 get - 1002..1003!")).toEqual([]);
});

describe("a delete explains a missing write", () => {
  test("unless it certainly came before the write or after the read", () => {
    expect(check("c1 set a 2..3", "c2 delete 4..5", "c3 get - 1000..1001")).toEqual([]);
    expect(check("c1 set a 2..3", "c2 delete 0..2", "c3 get - 1000..1001")).toEqual([]);
    expect(check("c1 set a 2..3", "c2 delete 0..1", "c3 get - 1000..1001")).toEqual(["c1#1", "c3#1"]);
    expect(check("c1 set a 2..3", "c2 delete 1002..1003", "c3 get - 1000..1001")).toEqual(["c1#1", "c3#1"]);
  });

  test("if its outcome is unknown, even when called before the write, but not if it failed", () => {
    expect(check("c2 delete 0..1?", "c1 set a 2..3", "c3 get - 1000..1001")).toEqual([]);
    expect(check("c2 delete 4..5!", "c1 set a 2..3", "c3 get - 1000..1001")).toEqual(["c1#1", "c3#1"]);
  });
});

describe("an expiry explains a missing write", () => {
  test("only from the write's call time plus its TTL", () => {
    expect(check("c1 set a 0..1 ttl=1001", "c3 get - 1000..1001")).toEqual([]);
    expect(check("c1 set a 0..1 ttl=1001.001", "c3 get - 1000..1001")).toEqual(["c1#1", "c3#1"]);
  });

  test("if a concurrent write with a TTL could have overwritten it, but not if that write came earlier", () => {
    expect(check("c1 set a 0..9", "c2 set b 0..9 ttl=50", "c3 get - 1000..1001")).toEqual([]);
    expect(check("c2 set b 0..1? ttl=50", "c1 set a 2..3", "c3 get - 1000..1001")).toEqual([]);
    expect(check("c2 set b 0..1 ttl=50", "c1 set a 2..3", "c3 get - 1000..1001")).toEqual(["c1#1", "c3#1"]);
  });
});

test("reports one violation per key, in order of each key's first operation", () => {
  const lines = ["k2", "k1"].flatMap((key, index) => [
    `c1 set a${key} ${index}..${index} key=${key}`,
    `c2 get - 1000..1001 key=${key}`,
    `c2 get - 1002..1003 key=${key}`,
  ]);
  expect(violationsOf(...lines).map(({ key }) => key)).toEqual(["k2", "k1"]);
});
