import { expect, test } from "vitest";
import { invariantByName, invariants } from "../../../sim/cache/invariants/index.ts";
import { history, record } from "./history-builder.ts";

test("the registry lists the expected invariants, each with a one-line summary", () => {
  expect(invariants.map(({ name }) => name)).toEqual([
    "linearizable",
    "regular",
    "read-your-writes",
    "monotonic-reads",
    "monotonic-writes",
    "writes-follow-reads",
    "no-thin-air",
    "no-resurrection",
    "no-expired-hit",
    "acknowledged-writes-survive",
    "hot-keys-survive",
    "replicas-converge",
    "replication-factor",
    "spread-over-zones",
    "members-agree",
    "single-flight",
    "loads-are-stored",
    "near-copies",
    "outside-copies",
    "increments",
    "exclusive-locks",
    "pipeline-order",
    "atomic-transactions",
    "operations-end",
    "audit-complete",
    "health-follows-history",
    "statistics-add-up",
    "bounds",
    "no-leftovers",
    "no-contradiction",
    "commits-agree",
    "one-leader-per-term",
    "no-early-failures",
    "no-needless-waits",
    "no-needless-messages",
    "excuses",
    "no-unhandled-rejection",
  ]);
  for (const { summary } of invariants) expect(summary).toMatch(/^[A-Z].{20,120}\.$/);
});

test("every invariant can be looked up by name, and an unknown name gives undefined", () => {
  for (const invariant of invariants) expect(invariantByName(invariant.name)).toBe(invariant);
  expect(invariantByName("unknown")).toBeUndefined();
});

test("a short correct history violates no invariant", () => {
  const run = record(history("c1 set a 0..1", "c2 get a 2..3", "c1 delete 4..5", "c2 get - 6..7"));
  expect(invariants.flatMap((invariant) => invariant.check(run))).toEqual([]);
});
