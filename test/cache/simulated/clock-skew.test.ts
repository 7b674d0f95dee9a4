import { describe, expect, test } from "vitest";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import type { Fault } from "../../../sim/engine/world/faults/index.ts";
import { reasonOf } from "../../../sim/engine/registry/expected-violations.ts";
import { systems } from "../../../sim/cache/index.ts";
import { cachePlan, endings, replayCache } from "../../support/cache-plan.ts";

/** Clocks that are wrong from before the set to after the last read. */
function off(...errors: readonly (readonly [machine: string, offsetMs: number])[]): Fault[] {
  return errors.map(([machine, offsetMs]) => ({
    kind: "clock-offset",
    startMs: 0,
    endMs: 3000,
    machine,
    offsetMs,
  }));
}

/** n1 sets a value at 10 ms that lives for 500 ms; n2 reads it, 10 ms each, so that reads end at the given times. */
function reads(endsMs: readonly number[], faults: readonly Fault[], changes: Partial<Plan> = {}): Plan {
  return cachePlan({
    operations: [
      { id: "set", client: "c1", atMs: 10, f: "set", key: "k", input: { value: "a", ttlMs: 500 } },
      ...endsMs.map((ms) => ({ id: `${ms}`, client: "c2", atMs: ms - 10, f: "get", key: "k" })),
    ],
    faults: [...faults],
    ...changes,
  });
}

describe("abd with a clock skew bound of 100 ms serves a value", () => {
  const configured = { clockSkewMs: 100 };

  test.each([
    { name: "for its TTL minus the skew bound when clocks are accurate", faults: [], lastMs: 409 },
    {
      name: "for its TTL minus twice the skew bound when the writer's clock is behind",
      faults: off(["n1", -100]),
      lastMs: 309,
    },
    { name: "for its full TTL when the reader's clock is behind", faults: off(["n2", -100]), lastMs: 509 },
    { name: "for its full TTL when the writer's clock is ahead", faults: off(["n1", 100]), lastMs: 509 },
    {
      name: "for its full TTL when the writer's clock is ahead and the reader's is behind",
      faults: off(["n1", 50], ["n2", -50]),
      lastMs: 509,
    },
    {
      name: "for its TTL minus twice the skew bound when the reader's clock is ahead",
      faults: off(["n2", 100]),
      lastMs: 309,
    },
  ])("$name", async ({ faults, lastMs }) => {
    const { outcome } = await replayCache(reads([lastMs - 40, lastMs, lastMs + 20], faults, configured));
    expect(endings(outcome)).toEqual({
      set: "ok",
      [lastMs - 40]: "a",
      [lastMs]: "a",
      [lastMs + 20]: "miss",
    });
    expect(outcome.violations).toEqual([]);
  });

  test("never beyond its TTL, even if the clock jumps back between two reads", async () => {
    const jump: Fault = {
      kind: "clock-jump",
      startMs: 430,
      endMs: 3000,
      machine: "n2",
      jumpMs: -100,
      isCorrected: false,
    };
    const { outcome } = await replayCache(reads([400, 425, 450, 505, 520, 600], [jump], configured));
    expect(endings(outcome)).toEqual({
      set: "ok",
      400: "a",
      425: "miss",
      450: "a",
      505: "a",
      520: "miss",
      600: "miss",
    });
    expect(outcome.violations).toEqual([]);
  });
});

test("the naive policy ignores clockSkewMs and serves an expired value", async () => {
  const { outcome } = await replayCache(
    reads([450, 590], off(["n2", -100]), { policy: "naive", clockSkewMs: 100 }),
  );
  expect(endings(outcome)).toMatchObject({ 450: "a", 590: "a" });
  expect(outcome.violations.map(({ invariant }) => invariant)).toContain("no-expired-hit");
});

describe("a plan whose actual clock skew exceeds its clockSkewMs", () => {
  const plan = reads([560], off(["n2", -100]), { clockSkewMs: 20 });
  const why = (of: Plan, isStrict = false) => {
    const reason = reasonOf({ systems, invariants }, of, isStrict);
    return async () =>
      (await replayCache(of)).outcome.violations.map((each) => [each.invariant, reason(each)]);
  };

  test("excuses a no-expired-hit violation and states the reason", async () => {
    expect(await why(plan)()).toEqual([
      ["no-expired-hit", "clocks are further apart than the plan says (a band of 100 ms, clockSkewMs 20)"],
    ]);
  });

  test("does not excuse that violation with --strict", async () => {
    expect(await why(plan, true)()).toEqual([["no-expired-hit", null]]);
  });

  test("still enforces all invariants that do not depend on clocks", () => {
    const reason = reasonOf({ systems, invariants }, plan, false);
    const owed = invariants.filter(({ name: invariant }) => {
      return reason({ invariant, key: null, summary: "", operations: [], notes: [] }) === null;
    });
    expect(owed.map(({ name }) => name)).toEqual([
      "no-thin-air",
      "hot-keys-survive",
      "spread-over-zones",
      "members-agree",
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
      "no-needless-waits",
      "no-needless-messages",
      "excuses",
      "no-unhandled-rejection",
    ]);
  });
});
