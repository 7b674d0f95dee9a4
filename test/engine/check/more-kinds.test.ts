import { describe, expect, test } from "vitest";
import { acknowledgedWritesSurvive } from "../../../sim/engine/check/invariants/acknowledged-writes-survive.ts";
import { linearizable } from "../../../sim/engine/check/invariants/linearizable.ts";
import { noExpiredHit } from "../../../sim/engine/check/invariants/no-expired-hit.ts";
import { noResurrection } from "../../../sim/engine/check/invariants/no-resurrection.ts";
import { operationsEnd } from "../../../sim/engine/check/invariants/operations-end.ts";
import { regular } from "../../../sim/engine/check/invariants/regular.ts";
import { monotonicReads } from "../../../sim/engine/check/sessions/monotonic-reads.ts";
import { recordedRun } from "../../../sim/engine/check/formats/recorded-run.ts";
import { asRecorded } from "../../../sim/engine/run/judge.ts";
import { certificateOf, history, record, violationsOf } from "./history-builder.ts";

const summaryOf = (...lines: string[]) => violationsOf(linearizable, ...lines).map(({ summary }) => summary);

describe("compareAndSet", () => {
  test("a correct chain of operations has no violation", () => {
    expect(
      summaryOf(
        "c1 set a 0..1",
        "c1 compareAndSet b 2..5 expects=a",
        "c2 compareAndSet c 2..6 found=b",
        "c2 compareAndSet d 7..8 expects=b",
        "c3 get d 9..10",
      ),
    ).toEqual([]);
  });

  test("two successes that replace the same value are a violation", () => {
    const [violation] = violationsOf(
      linearizable,
      "c1 set a 0..1",
      "c1 compareAndSet b 2..5 expects=a",
      "c2 compareAndSet c 3..6 expects=a",
    );
    expect(violation?.summary).toBe(
      'compareAndSet c1#2 on n1 (2.000 to 5.000 ms) and compareAndSet c2#1 on n1 (3.000 to 6.000 ms) of "k" both replaced the ' +
        "same value, but only one of them can have seen it",
    );
    expect(violation?.notes).toContain('compareAndSet c2#1 replaced "a" by "c".');
  });

  test("a success that expected an overwritten value is a violation", () => {
    const lines = ["c1 set a 0..1", "c2 set x 2..3", "c1 compareAndSet b 4..5 expects=a"];
    expect(violationsOf(linearizable, ...lines)).toHaveLength(1);
    expect(violationsOf(regular, ...lines)).toHaveLength(1);
  });

  test("a success that expected a deleted, never written or expired value is a violation", () => {
    const replacing = "c1 compareAndSet b 40..50 expects=a";
    expect(violationsOf(linearizable, "c1 set a 0..1", "c2 delete 2..3", replacing)).toHaveLength(1);
    expect(violationsOf(noResurrection, "c1 set a 0..1", "c2 delete 2..3", replacing)).toHaveLength(1);
    expect(summaryOf(replacing)).toEqual([expect.stringContaining("which nobody wrote")]);
    expect(violationsOf(noExpiredHit, "c1 set a 0..1 ttl=10", replacing)).toHaveLength(1);
  });

  test("with an unknown outcome is accepted as applied or not, until a read returns its value", () => {
    const open = ["c1 set a 0..1", "c1 compareAndSet b 2..5? expects=a"];
    expect(summaryOf(...open, "c2 get a 8..9")).toEqual([]);
    expect(summaryOf(...open, "c2 get b 8..9")).toEqual([]);
    expect(summaryOf(...open, "c2 compareAndSet c 8..9 expects=a")).toEqual([]);
    expect(summaryOf(...open, "c2 compareAndSet c 8..9 expects=a", "c3 get b 8..9")).toHaveLength(1);
    // It has happened, though only the next one, of which nobody heard either, says so.
    const two = [...open, "c2 compareAndSet c 6..7? expects=b"];
    expect(summaryOf(...two, "c3 get c 8..9")).toEqual([]);
    expect(summaryOf(...two, "c3 get c 8..9", "c3 get a 10..11")).toHaveLength(1);
  });

  test("a mismatch counts as a read of the value it found", () => {
    expect(violationsOf(monotonicReads, "c1 set a 0..1", "c1 set b 2..3", "c2 get b 4..5")).toEqual([]);
    const old = ["c1 set a 0..1", "c1 set b 2..3", "c2 get b 4..5", "c2 compareAndSet c 6..7 found=a"];
    expect(violationsOf(monotonicReads, ...old)).toHaveLength(1);
    expect(violationsOf(linearizable, ...old)).toHaveLength(1);
    expect(summaryOf("c1 set a 0..1", "c2 compareAndSet c 6..7 found=-")).toHaveLength(1);
  });

  test("a success replaces the old value's TTL with its own", () => {
    const chain = (first: string, then: string) => [
      `c1 set a 0..1${first}`,
      `c1 compareAndSet b 2..3 expects=a${then}`,
      "c2 get - 50..51",
    ];
    expect(summaryOf(...chain(" ttl=10", " ttl=10"))).toEqual([]);
    expect(summaryOf(...chain("", " ttl=10"))).toEqual([]);
    expect(summaryOf(...chain(" ttl=10", ""))).toHaveLength(1);
  });

  test("a rejection as not-supported has no effect and is not a violation", () => {
    const refused = ["c1 set a 0..1", "c1 compareAndSet b 2..3! expects=a error=not-supported"];
    expect(operationsEnd.check(record(history(...refused), { settleMs: 0 }))).toEqual([]);
    const get = ["c1 get - 2..3! error=not-supported"];
    expect(operationsEnd.check(record(history(...get), { settleMs: 0 }))).toHaveLength(1);
    expect(summaryOf(...refused, "c2 get b 5..6")).toEqual([
      'get c2#1 on n1 (5.000 to 6.000 ms) found "b" in "k", though compareAndSet c1#2 on n1 (2.000 to 3.000 ms) failed to write it',
    ]);
  });
});

describe("touch", () => {
  const kept = ["c1 set a 0..1 ttl=10", "c2 touch 4..5 ttl=30"];

  test("extends a value's TTL, and a hit after the new TTL is a violation", () => {
    expect(violationsOf(noExpiredHit, ...kept, "c3 get a 34..35")).toEqual([]);
    expect(certificateOf(violationsOf(noExpiredHit, ...kept, "c3 get a 35.1..36"))).toEqual([
      "c1#1",
      "c2#1",
      "c3#1",
    ]);
  });

  test("that is acknowledged before expiry makes a miss within the new TTL a violation", () => {
    expect(summaryOf(...kept, "c3 get - 34..35")).toEqual([]);
    expect(summaryOf(...kept, "c3 get - 20..21")).toHaveLength(1);
    const survive = acknowledgedWritesSurvive.check(
      record(history(...kept, "c3 get - 20..21"), { settleMs: 0 }),
    );
    expect(survive).toHaveLength(1);
  });

  test("with an unknown outcome is accepted whether or not it extended the TTL", () => {
    const open = ["c1 set a 0..1 ttl=10", "c2 touch 4..5? ttl=30"];
    for (const answer of ["a", "-"]) {
      expect(summaryOf(...open, `c3 get ${answer} 20..21`)).toEqual([]);
      expect(violationsOf(noExpiredHit, ...open, `c3 get ${answer} 20..21`)).toEqual([]);
    }
    expect(violationsOf(noExpiredHit, ...open, "c3 get a 36..37")).toHaveLength(1);
    expect(
      violationsOf(noExpiredHit, "c1 set a 0..1 ttl=10", "c2 touch 4..5! ttl=30", "c3 get a 20..21"),
    ).toHaveLength(1);
  });

  test("that is concurrent with a set is accepted as extending either the old or the new value", () => {
    const two = ["c1 set a 0..1 ttl=10", "c4 set b 2..6", "c2 touch 4..5 ttl=30"];
    expect(summaryOf(...two, "c3 get b 8..9", "c5 get - 20..21")).toHaveLength(1);
    const other = ["c1 set a 0..1 ttl=10", "c4 set b 2..6 ttl=10", "c2 touch 4..5 ttl=30"];
    expect(summaryOf(...other, "c3 get b 8..9", "c5 get - 20..21")).toEqual([]);
  });

  test("that is concurrent with another touch is accepted as overridden by that touch", () => {
    const two = ["c1 set a 0..1 ttl=10", "c2 touch 4..6 ttl=30", "c4 touch 5..7 ttl=8"];
    expect(summaryOf(...two, "c3 get - 16..17")).toEqual([]);
    const inTurn = ["c1 set a 0..1 ttl=10", "c2 touch 4..5 ttl=30", "c4 touch 6..7 ttl=8"];
    expect(summaryOf(...inTurn, "c3 get - 16..17")).toHaveLength(1);
  });

  test("that overlaps the expiry allows a miss followed by a hit", () => {
    const late = ["c1 set a 0..1 ttl=10", "c2 touch 9..13 ttl=30", "c3 get - 11..12", "c3 get a 14..15"];
    expect(summaryOf(...late)).toEqual([]);
    // Without it what is gone is gone.
    expect(summaryOf(...late.filter((line) => !line.includes("touch")))).toHaveLength(1);
  });

  test("cannot revive a value that had already expired", () => {
    const dead = ["c1 set a 0..1 ttl=10", "c2 touch 12..13 ttl=30"];
    expect(violationsOf(noExpiredHit, ...dead, "c3 get a 14..15")).toHaveLength(1);
  });

  test("that reports a value is a violation if the key must have been empty", () => {
    const found = 'says that it found a value in "k", but the key must have been empty';
    const touch = "c2 touch 12..13 ttl=30";
    for (const before of [
      ["c1 set a 14..15"],
      ["c1 set a 0..1 ttl=10"],
      ["c1 set a 0..1", "c1 delete 2..3"],
    ]) {
      for (const invariant of [linearizable, regular]) {
        expect(violationsOf(invariant, ...before, touch)).toMatchObject([
          { summary: expect.stringContaining(found) as unknown },
        ]);
      }
    }
    const mayBe = [
      ["c1 set a 13..15"],
      ["c1 set a 0..1 ttl=11"],
      ["c1 set a 0..1?", "c1 delete 2..3"],
      ["c1 set a 0..1", "c1 delete 2..12"],
    ];
    for (const before of mayBe) expect(violationsOf(linearizable, ...before, touch)).toEqual([]);
  });

  test("that found nothing counts as a miss", () => {
    expect(summaryOf("c1 set a 0..1", "c2 touch 4..5 ttl=30 found=-")).toHaveLength(1);
    expect(summaryOf("c1 set a 0..1", "c1 delete 2..3", "c2 touch 4..5 ttl=30 found=-")).toEqual([]);
  });
});

describe("getOrLoad", () => {
  test("that found a value counts as a read", () => {
    expect(summaryOf("c1 set a 0..1", "c1 set b 2..3", "c2 getOrLoad c 4..5 found=a")).toHaveLength(1);
    expect(summaryOf("c1 set a 0..1", "c1 set b 2..3", "c2 getOrLoad c 4..5 found=b")).toEqual([]);
  });

  test("that loaded and stored a value counts as a write during its interval", () => {
    expect(summaryOf("c2 getOrLoad c 4..9", "c1 get c 5..6", "c1 get c 10..11")).toEqual([]);
    expect(summaryOf("c2 getOrLoad c 4..9", "c1 get - 10..11")).toHaveLength(1);
    expect(summaryOf("c1 set a 0..1", "c2 getOrLoad c 4..9", "c1 get a 10..11")).toHaveLength(1);
  });

  test("that is not known to have stored its loaded value counts as a write with an unknown outcome", () => {
    const loaded = "c2 getOrLoad c 4..9 loaded=unstored";
    for (const answer of ["a", "c"])
      expect(summaryOf("c1 set a 0..1", loaded, `c1 get ${answer} 10..11`)).toEqual([]);
    expect(summaryOf("c1 set a 0..1", loaded, "c1 get c 10..11", "c1 get a 12..13")).toHaveLength(1);
  });
});

test("a counterexample lists a compareAndSet once, as the client issued it", () => {
  const operations = history("c1 set a 0..1", "c2 set x 2..3", "c1 compareAndSet b 4..5 expects=a");
  const violations = asRecorded(linearizable.check(record(operations)), operations);
  expect(violations[0]?.operations).toEqual(operations);
});

test("an exported history expresses compareAndSet, touch and getOrLoad as read, write and cas", () => {
  const { operations } = recordedRun(
    record(
      history(
        "c1 set a 0..1",
        "c1 compareAndSet b 2..3 expects=a",
        "c1 compareAndSet c 4..5 found=b",
        "c1 compareAndSet d 6..7! expects=b error=not-supported",
        "c1 touch 8..9 ttl=5",
        "c1 touch 10..11 ttl=5 found=-",
        "c1 getOrLoad e 12..13",
        "c1 getOrLoad f 14..15 loaded=unstored",
        "c1 getOrLoad g 16..17 found=e",
      ),
    ),
  );
  expect(operations.map(({ f, input, output, result }) => [f, input ?? output, result])).toEqual([
    ["write", "a", "ok"],
    ["cas", ["a", "b"], "ok"],
    ["read", "b", "ok"],
    ["read", null, "ok"],
    ["write", "e", "ok"],
    ["write", "f", "indeterminate"],
    ["read", "e", "ok"],
  ]);
});
