import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { createCacheSystem } from "../../sim/cache/cache.ts";
import { inputOf } from "../../sim/cache/workload/cache-input.ts";
import { htmlPage } from "../../sim/campaign/report/html/index.ts";
import { scenarioOf } from "../../sim/campaign/testing/scenario-of.ts";
import { registry } from "../../sim/cli/library/registry.ts";
import { recordedRun } from "../../sim/engine/check/formats/recorded-run.ts";
import type { Plan } from "../../sim/engine/contract/plan.ts";
import { optionsFor, planOf } from "../../sim/engine/registry/registry.ts";
import { replay } from "../../sim/engine/trace/replay.ts";
import { defined } from "../support/defined.ts";
import { BROKEN_CACHES, policyOf, repaired, scenarioFieldsOf, type TestedCache } from "./broken-caches.ts";

const cacheNamed = (name: string) => defined(BROKEN_CACHES.find((each) => each.name === name));
const broken = cacheNamed("set-if-absent-always-wins");

function replayOf(cache: TestedCache, edit = (plan: Plan) => plan) {
  const harness = { ...registry, systems: [createCacheSystem([policyOf(cache, "paxos")])] };
  const fields = { name: "races", story: "Clients race for a key.", ...scenarioFieldsOf(cache) };
  const scenario = scenarioOf(fields as Parameters<typeof scenarioOf>[0], registry);
  const plan = edit(planOf(harness, { scenario, policy: cache.name }, 1));
  return replay(plan, optionsFor(harness, plan));
}

/** One client sets the key if it is absent, deletes it, and sets it again. */
const twice =
  (fields: object) =>
  (plan: Plan): Plan => ({
    ...plan,
    operations: ["compareAndSet", "delete", "compareAndSet"].map((f, at) => ({
      id: `c1#${at + 1}`,
      client: "c1",
      atMs: 500 * (at + 1),
      f,
      key: "k1",
      ...(f !== "delete" && { input: { value: `v${at}`, ...fields } }),
    })),
  });

test("a randomly generated test plan catches a set-if-absent that overwrites a value", async () => {
  const { violations } = (await replayOf(broken)).outcome;
  expect(violations).toMatchObject([{ summary: expect.stringContaining("expected no value and succeeded") }]);
  const correct = (await replayOf(repaired(broken))).outcome;
  expect(correct.plan.operations.some((each) => inputOf(each).orIfAbsent === true)).toBe(true);
  expect(correct.violations).toEqual([]);
});

test("a set-if-absent must succeed on an absent key", async () => {
  const { outcome } = await replayOf(cacheNamed("compare-and-set-never-wins"), twice({ orIfAbsent: true }));
  expect(outcome.violations.map(({ summary }) => summary).join()).toContain(
    "expected no value and was rejected",
  );
});

test.each([
  [{}, "found", "read"],
  [{ orIfAbsent: true }, "wrote", "cas"],
  [{ orIfAbsent: true, ttlMs: 100 }, "wrote", "write"],
])(
  "with %j, a compareAndSet of an unknown key has the effect %s and is exported as a %s",
  async (fields, effect, f) => {
    const { record, violations } = (await replayOf(repaired(broken), twice(fields))).outcome;
    expect(violations).toEqual([]);
    expect(record.history.slice(0, 3)).toMatchObject([{ effect }, { kind: "delete" }, { effect }]);
    expect(recordedRun(record).operations[0]?.f).toBe(f);
  },
);

/**
 * So many writes overlap that the report gives up ordering the whole key, and orders only the counterexample.
 */
function crowded(plan: Plan): Plan {
  const clients = Array.from({ length: 16 }, (_, at) => ({ id: `w${at}`, machine: "n1" }));
  const writes = clients.map(({ id }) => ({
    id: `${id}#1`,
    client: id,
    atMs: 0,
    f: "set",
    key: "k1",
    input: { value: id },
  }));
  return { ...plan, clients: [...plan.clients, ...clients], operations: [...writes, ...plan.operations] };
}

test.each([
  [broken.name, undefined],
  ["compare-and-set-always-wins", crowded],
])("the counterexample of %s renders as HTML", async (name, edit) => {
  const replayed = await replayOf(cacheNamed(name), edit);
  const { operations } = defined(replayed.outcome.violations[0]);
  expect(operations.map(({ f }) => f)).toContain("compareAndSet");
  const page = htmlPage(replayed, {
    command: "replay",
    whyExpected: () => null,
    writer: { code: "1", node: "v20" },
  });
  expect(page).toMatch(/^<!doctype html>/);
  const packed = defined(/id="payload"[^>]*>([^<]*)/.exec(page)?.[1]);
  const payload: unknown = JSON.parse(gunzipSync(Buffer.from(packed, "base64")).toString());
  expect(payload).toHaveProperty("violations.0.summary", expect.stringMatching(/^The compareAndSet .*"k1"/));
});
