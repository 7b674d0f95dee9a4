import { describe, expect, test } from "vitest";
import { createLinearizable, linearizable } from "../../../sim/engine/check/invariants/linearizable.ts";
import { certificateOf, history, record, violationsOf } from "./history-builder.ts";

/** The certificate of the only violation; empty when the history is right. */
function check(...lines: readonly string[]): readonly string[] {
  const violations = violationsOf(linearizable, ...lines);
  return violations.length === 0 ? [] : certificateOf(violations);
}

describe("linearizability of a register with unique values", () => {
  test("accepts an empty history and a history without reads", () => {
    expect(check()).toEqual([]);
    expect(check("c1 set a 0..1", "c2 set b 0..1", "c1 delete 2..3")).toEqual([]);
  });

  test("accepts reads of the last value written", () => {
    expect(check("c1 set a 0..1", "c2 get a 2..3", "c1 set b 4..5", "c2 get b 6..7")).toEqual([]);
  });

  test("accepts the old or the new value during a write", () => {
    expect(
      check("c1 set a 0..1", "c1 set b 2..9", "c2 get a 3..4", "c3 get b 5..6", "c2 get b 7..8"),
    ).toEqual([]);
  });

  test("reports a read of the old value after another read saw the new one", () => {
    const violations = violationsOf(
      linearizable,
      "c1 set a 0..1",
      "c1 set b 2..9",
      "c2 get b 3..4",
      "c3 get a 5..6",
    );
    expect(certificateOf(violations)).toEqual(["c1#1", "c1#2", "c2#1", "c3#1"]);
    expect(violations[0]).toMatchObject({
      invariant: "linearizable",
      key: "k",
      summary:
        '"a" came back in "k": it was there by 1.000 ms, then set c1#2 wrote "b", ' +
        "yet get c3#1 on n1 (5.000 to 6.000 ms) still found it",
      notes: [
        'The key would have to hold "a" from 1.000 ms to 5.000 ms: from the end of set c1#1 to the call of get c3#1.',
        'At some moment between 3.000 ms and 4.000 ms, the key would have to hold "b", which get c2#1 read.',
      ],
    });
  });

  test("describes a write that took no time with one timestamp instead of an interval", () => {
    const [violation] = violationsOf(linearizable, "c1 set a 0..1", "c1 set b 6..6", "c2 get a 7..8");
    expect(violation?.notes[1]).toBe('At 6.000 ms, set c1#2, which wrote "b", would have to take effect.');
  });

  test("a violation's note says when a value was read, without claiming that it was written then", () => {
    const [violation] = violationsOf(
      linearizable,
      "c1 set a 0..1",
      "c1 set b 2..9",
      "c3 get b 6..6",
      "c2 get a 7..8",
    );
    expect(violation?.notes[1]).toBe('At 6.000 ms, the key would have to hold "b", which get c3#1 read.');
  });

  test("reports a read of a value that was overwritten before the read began", () => {
    expect(check("c1 set a 0..1", "c1 set b 2..3", "c2 get a 4..5")).toEqual(["c1#1", "c1#2", "c2#1"]);
  });

  test("reports reads that alternate between two concurrently written values", () => {
    const violations = violationsOf(
      linearizable,
      "c1 set a 0..9",
      "c2 set b 0..9",
      "c3 get a 1..2",
      "c4 get b 1..3",
      "c3 get a 4..5",
      "c4 get b 6..7",
    );
    expect(certificateOf(violations)).toHaveLength(6);
    expect(violations[0]?.summary).toBe(
      '"k" would have to hold two values at once: "a" from 2.000 ms to 4.000 ms, and "b" from 3.000 ms to 6.000 ms',
    );
  });

  test("reports a read of a value that was never written", () => {
    const violations = violationsOf(linearizable, "c1 set a 0..1", "c2 get ghost 2..3");
    expect(certificateOf(violations)).toEqual(["c2#1"]);
    expect(violations[0]?.summary).toBe(
      'get c2#1 on n1 (2.000 to 3.000 ms) found "ghost" in "k", which nobody wrote',
    );
  });

  test("reports a read of a value that was written to another key", () => {
    expect(check("c1 set a 0..1 key=other", "c2 get a 2..3")).toEqual(["c2#1"]);
  });

  test("reports a read that ended before its value was written", () => {
    expect(check("c1 get a 0..1", "c2 set a 2..3")).toEqual(["c1#1", "c2#1"]);
    expect(check("c1 get a 0..2", "c2 set a 2..3")).toEqual([]);
  });

  test("checks each key separately, with at most one violation per key", () => {
    const lines = ["k1", "k2", "k3"].flatMap((key) => [
      `c1 set a${key} 0..1 key=${key}`,
      `c1 set b${key} 2..3 key=${key}`,
      `c2 get a${key} ${key === "k3" ? "1..2" : "4..5"} key=${key}`,
      `c2 get a${key} ${key === "k3" ? "1..2" : "6..7"} key=${key}`,
    ]);
    expect(violationsOf(linearizable, ...lines).map(({ key }) => key)).toEqual(["k1", "k2"]);
  });
});

describe("operations that meet at one instant count as concurrent", () => {
  test("a read of the old value is accepted if it begins exactly when the overwriting write ends", () => {
    expect(check("c1 set a 0..1", "c1 set b 2..3", "c2 get a 3..4")).toEqual([]);
    expect(check("c1 set a 0..1", "c1 set b 2..3", "c2 get a 3.001..4")).not.toEqual([]);
  });

  test("reads of both the old and the new value at the same instant are accepted", () => {
    expect(
      check("c1 set a 0..1", "c2 set b 0..5", "c3 get a 3..4", "c4 get b 2..3", "c3 get b 6..7"),
    ).toEqual([]);
  });

  test("operations of no duration at one instant have any order", () => {
    expect(
      check("c1 set a 1..1", "c2 set b 1..1", "c3 get a 1..1", "c4 get b 1..1", "c5 get - 1..1"),
    ).toEqual([]);
  });

  test("a miss is accepted for a read that starts exactly when the first write ends", () => {
    expect(check("c1 set a 2..3", "c2 get - 3..4")).toEqual([]);
    expect(check("c1 set a 2..3", "c2 get - 3.001..4")).toEqual(["c1#1", "c2#1"]);
  });
});

describe("failed and indeterminate operations", () => {
  test("a failed write or delete has no effect", () => {
    expect(check("c1 set a 0..1", "c1 set b 2..3!", "c2 get a 4..5")).toEqual([]);
    expect(check("c1 set a 0..1", "c1 delete 2..3!", "c2 get - 4..5")).not.toEqual([]);
  });

  test("reading the value of a failed write is a violation", () => {
    const violations = violationsOf(linearizable, "c1 set a 0..1!", "c2 get a 2..3");
    expect(certificateOf(violations)).toEqual(["c1#1", "c2#1"]);
    expect(violations[0]?.summary).toContain("though set c1#1 on n1 (0.000 to 1.000 ms) failed to write it");
  });

  test("a write with an unknown outcome is accepted whether it takes effect never or long after its client gave up", () => {
    expect(check("c1 set a 0..1", "c1 set b 2..3?", "c2 get a 9..10")).toEqual([]);
    expect(check("c1 set a 0..1", "c1 set b 2..3?", "c2 get a 9..10", "c2 get b 11..12")).toEqual([]);
    expect(check("c1 set a 0..1", "c1 set b 2..", "c2 get a 9..10", "c2 get b 11..12")).toEqual([]);
  });

  test("an indeterminate write that was read cannot be followed by the older value", () => {
    expect(check("c1 set a 0..1", "c1 set b 2..3?", "c2 get b 4..5", "c2 get a 6..7")).toEqual([
      "c1#1",
      "c1#2",
      "c2#1",
      "c2#2",
    ]);
  });

  test("a failed or unfinished get is ignored", () => {
    expect(check("c1 set a 0..1", "c2 get - 2..3?", "c2 get - 4..5!", "c2 get - 6..")).toEqual([]);
  });
});

describe("a delete", () => {
  test("allows a later miss", () => {
    expect(check("c1 set a 0..1", "c1 delete 2..3", "c2 get - 4..5")).toEqual([]);
  });

  test("followed by a read of the deleted value is a violation", () => {
    const violations = violationsOf(linearizable, "c1 set a 0..1", "c1 delete 2..3", "c2 get a 4..5");
    expect(certificateOf(violations)).toEqual(["c1#1", "c1#2", "c2#1"]);
    expect(violations[0]?.summary).toContain("then delete c1#2 removed it, yet get c2#1");
  });

  test("with an unknown outcome is accepted whether it takes effect later or never", () => {
    expect(check("c1 set a 0..1", "c1 delete 2..3?", "c2 get a 4..5", "c2 get - 6..7")).toEqual([]);
    expect(check("c1 set a 0..1", "c1 delete 2..3?", "c2 get a 4..5", "c2 get a 6..7")).toEqual([]);
  });

  test("that is indeterminate but was observed cannot be followed by the old value", () => {
    expect(check("c1 set a 0..1", "c1 delete 2..3?", "c2 get - 4..5", "c2 get a 6..7")).not.toEqual([]);
  });
});

describe("a miss, when nothing is evicted", () => {
  test("is valid before and during the first write", () => {
    expect(check("c2 get - 0..1", "c1 set a 2..5", "c2 get - 3..4")).toEqual([]);
  });

  test("is a violation after a write if no delete or expiry removed the value", () => {
    const violations = violationsOf(linearizable, "c1 set a 0..1", "c2 get - 2..3");
    expect(certificateOf(violations)).toEqual(["c1#1", "c2#1"]);
    expect(violations[0]?.summary).toBe(
      'get c2#1 on n1 (2.000 to 3.000 ms) found nothing in "k", although "a" was there by 1.000 ms ' +
        "and no delete or expiry could have removed it",
    );
  });

  test("is a violation during a write whose value was already read", () => {
    expect(check("c1 set a 0..9", "c2 get a 1..2", "c3 get - 3..4")).toEqual(["c1#1", "c2#1", "c3#1"]);
  });

  test("is a violation if a later read finds the value that was set before it", () => {
    const violations = violationsOf(
      linearizable,
      "c1 set a 0..1",
      "c2 get - 2..3",
      "c2 get a 4..5",
      "c1 delete 0..9",
    );
    expect(certificateOf(violations)).toEqual(["c1#1", "c2#1", "c2#2"]);
    expect(violations[0]?.summary).toContain("get c2#2 found it later, at 4.000 ms");
  });

  test("is a violation if the only delete came before the write", () => {
    expect(check("c1 delete 0..1", "c1 set a 2..3", "c2 get - 4..5")).toEqual(["c1#2", "c2#1"]);
  });

  test("is valid if a delete is concurrent, indeterminate or unfinished", () => {
    expect(check("c1 set a 2..3", "c3 delete 0..9", "c2 get - 4..5")).toEqual([]);
    expect(check("c3 delete 0..1?", "c1 set a 2..3", "c2 get - 4..5")).toEqual([]);
    expect(check("c3 delete 0..", "c1 set a 2..3", "c2 get - 4..5")).toEqual([]);
  });

  test("is a violation if two misses need two deletes and there is only one", () => {
    const lines = ["c1 set a 0..1", "c3 delete 2..9", "c2 get - 3..4", "c1 set b 5..6", "c2 get - 7..8"];
    const violations = violationsOf(linearizable, ...lines);
    expect(certificateOf(violations)).toEqual(["c1#1", "c3#1", "c2#1", "c1#2", "c2#2"]);
    expect(violations[0]?.summary).toBe(
      'get c2#1 and get c2#2 found nothing in "k", each after a different value was stored, ' +
        "but only delete c3#1 could have removed a value",
    );
    expect(check(...lines, "c4 delete 5..6")).toEqual([]);
    expect(check(...lines.filter((line) => !line.includes("3..4")))).toEqual([]);
    expect(check(...lines.filter((line) => !line.includes("7..8")))).toEqual([]);
  });
});

describe("expiry", () => {
  test("explains a miss only from the write's call time plus its TTL", () => {
    expect(check("c1 set a 10..12 ttl=20", "c2 get - 28..30")).toEqual([]);
    expect(check("c1 set a 10..12 ttl=20", "c2 get - 28..29.999")).toEqual(["c1#1", "c2#1"]);
  });

  test("followed by a read of the expired value is a violation", () => {
    expect(check("c1 set a 0..9 ttl=5", "c2 get - 10..11", "c2 get a 12..13")).toEqual([
      "c1#1",
      "c2#1",
      "c2#2",
    ]);
  });

  test("that comes late is not a linearizability violation", () => {
    expect(check("c1 set a 0..1 ttl=5", "c2 get a 100..101")).toEqual([]);
  });

  test("of an overwritten value does not explain a miss", () => {
    expect(check("c1 set a 0..1 ttl=5", "c1 set b 2..3", "c2 get - 10..11")).toEqual(["c1#2", "c2#1"]);
  });

  test("of either of two concurrent writes explains a later miss", () => {
    expect(check("c1 set a 0..3 ttl=5", "c3 set b 2..4", "c2 get - 10..11")).toEqual([]);
  });

  test("of a write with an unknown outcome explains a later miss, since that write could have come last", () => {
    expect(check("c1 set a 0..1? ttl=5", "c1 set b 2..3", "c2 get - 10..11")).toEqual([]);
  });

  test("of an overwritten value gives a counterexample that includes the overwriting set", () => {
    // a could have expired at 10 for a miss until 12, but b, which never expires, had replaced it by 9.
    const lines = ["c1 set a 0..1 ttl=10", "c2 get a 5..6", "c3 set b 4..9", "c4 get - 8..12"];
    expect(check(...lines)).toEqual(["c1#1", "c3#1", "c2#1", "c4#1"]);
    expect(check(...lines.filter((line) => !line.includes("set b")))).toEqual([]);
  });

  test("of concurrent writes can make the checker overlook a wrong miss (known limitation)", () => {
    // See register-misses.ts. The second miss needs b last, but then the first one is wrong.
    const lines = [
      "c1 set a 5..7 ttl=4",
      "c2 set b 5..8 ttl=7",
      "c3 set c 8..10",
      "c4 get - 9..11",
      "c4 get - 17..18",
    ];
    expect(check(...lines)).toEqual([]);
    expect(check(...lines.slice(1))).toEqual(["c2#1", "c4#1"]);
  });
});

describe("how the checker treats cache misses", () => {
  const lost = ["c1 set a 0..1", "c2 get - 2..3"];
  const cameBack = [...lost, "c2 get a 4..5"];

  test("strict is the default", () => {
    const strict = createLinearizable({ misses: "strict" });
    expect(violationsOf(strict, ...lost)).toEqual(violationsOf(linearizable, ...lost));
  });

  test("evictable: a miss is an eviction, and an evicted value does not come back", () => {
    const evictable = createLinearizable({ misses: "evictable" });
    expect(violationsOf(evictable, ...lost)).toEqual([]);
    const violations = violationsOf(evictable, ...cameBack);
    expect(certificateOf(violations)).toEqual(["c1#1", "c2#1", "c2#2"]);
    expect(violations[0]?.summary).toContain("then get c2#1 found nothing, yet get c2#2");
  });

  test("uninformative: misses are ignored, but stale reads are still reported", () => {
    const uninformative = createLinearizable({ misses: "uninformative" });
    expect(violationsOf(uninformative, ...cameBack)).toEqual([]);
    expect(violationsOf(uninformative, "c1 set a 0..1", "c1 set b 2..3", "c2 get a 4..5")).toHaveLength(1);
  });
});

test("the checker throws for two writes of the same value to a key", () => {
  expect(() => violationsOf(linearizable, "c1 set a 0..1", "c2 set a 2..3")).toThrow(
    'c1#1 and c2#1 both write "a" to "k": the values written in a history must be unique',
  );
});

test("the verdict does not depend on the order in which the operations are listed", () => {
  const operations = history(
    "c1 set a 0..9",
    "c2 set b 0..9",
    "c3 get a 1..2",
    "c4 get b 1..3",
    "c3 get a 4..5",
    "c4 get b 6..7",
  );
  expect(linearizable.check(record(operations.toReversed()))).toEqual(linearizable.check(record(operations)));
});

test.each([
  ["a miss after the response", ["c1 set a 0..1", "c1 get - 1..2"], 0, 1],
  ["a miss before the response", ["c1 set a 0..1", "c1 get - 1..2"], 1, 0],
  ["a stale hit after the response", ["c2 set a 0..1", "c1 set b 2..3", "c1 get a 3..4"], 0, 1],
  ["a miss at the moment of expiry", ["c1 set a 0..1", "c1 set b 1..2 ttl=5", "c2 get - 5..6"], 0, 0],
])(
  "events in the same microsecond are judged in the order in which they were recorded: %s",
  (_, lines, responseRank, violationCount) => {
    const tieRanks = { calls: new Map([["c1#2", 1]]), returns: new Map([["c1#1", responseRank]]) };
    expect(linearizable.check({ ...record(history(...lines)), tieRanks })).toHaveLength(violationCount);
  },
);
