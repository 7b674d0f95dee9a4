import { describe, expect, test } from "vitest";
import type { Data } from "../../../sim/engine/contract/history.ts";
import type { Effect } from "../../../sim/services/stores/effect.ts";
import type { InstanceReply } from "../../../sim/services/trials/scale-out/cluster.ts";
import { differencesOf } from "../../../sim/services/trials/scale-out/differences.ts";
import { countEffects, marksOf, surplusOf } from "../../../sim/services/trials/scale-out/effect-counts.ts";
import { variablesIn } from "../../../sim/services/trials/scale-out/module-state.ts";
import type { Played } from "../../../sim/services/trials/scale-out/script.ts";

const request = { id: "read-1", f: "read", client: "A", atMs: 0, key: "k1" };
const answer = (status: number, body: Data = null, effects: readonly Effect[] = []) =>
  ({ request, status, isAccepted: status < 400, body, effects }) as InstanceReply;
const effect = (row: Effect["row"], count = 1, machine = "db"): Effect => ({
  machine,
  table: "t",
  row,
  keyFields: "id" in row ? ["id"] : [],
  count,
});
const marks = marksOf([{ input: { text: "buy some milk" }, effects: [effect({ id: 100_001 })] }], () => true);

function rulesOf(...runs: [one: Partial<Played>, all: Partial<Played>]): string[] {
  const usual: Played = { writes: [answer(200)], readings: [], marks, counts: new Map() };
  return differencesOf({ ...usual, ...runs[0] }, { ...usual, ...runs[1] }, 0, () => 0).map(
    ({ rule }) => rule,
  );
}

test.each([
  [[200], [401], ["refused-by-replica"]],
  [[200], [302], ["refused-by-replica"]],
  [[200, 409, 200], [200, 200, 404], ["accepted-by-replica"]],
  [[201, 409], [200, 422], []],
])(
  "write statuses %j with one instance and %j with two are reported only if they accept different requests",
  (one, all, rules) => {
    expect(
      rulesOf({ writes: one.map((each) => answer(each)) }, { writes: all.map((each) => answer(each)) }),
    ).toEqual(rules);
  },
);

test.each<[string, Data[], Data[], boolean]>([
  ["a cached value", [1, 2, 2], [1, 1, 1, 2], true],
  ["a list in memory", [["a"], ["a", "b"], ["a", "b"]], [["a"], [], ["a"], ["b"]], true],
  [
    "a page with a token",
    ["<p>a<i>k", "<p>b<i>l", "<p>b<i>m"],
    ["<p>a<i>n", "<p>a<i>o", "<p>a<i>q", "<p>b<i>r"],
    true,
  ],
  ["a shared value", [1, 2, 2], [1, 1, 2, 2], false],
  ["a host name", ["a", "a", "a"], ["a", "b", "a", "b"], false],
  ["an uptime", [5, 6, 6], [5, 1, 6, 2], false],
  ["a random value", [1, 2, 3], [1, 1, 1, 2], false],
])("a read is reported as stale on a replica only if it misses a write: %s", (_, one, all, isStale) => {
  const read = (bodies: Data[]): Partial<Played> => {
    const answers = bodies.map((body) => answer(200, body));
    return { readings: [{ request, before: answers.slice(0, -2), after: answers.slice(-2) }] };
  };
  expect(rulesOf(read(one), read(all))).toEqual(isStale ? ["stale-replica"] : []);
});

test("a lost push message is reported even if a heartbeat arrives instead", () => {
  const pushed = (data: Data): Partial<Played> => ({
    writes: [answer(200, null, [effect({ data }, 1, "clients")])],
  });
  expect(rulesOf(pushed("new: buy some milk"), pushed("ping"))).toEqual(["lost-push"]);
  expect(rulesOf(pushed({ id: 100_001, nonce: "a" }), pushed({ id: 100_001, nonce: "b" }))).toEqual([]);
});

describe("detecting effects that a second service instance duplicates", () => {
  const counts = (effects: Effect[]) => countEffects(effects, marks, (_, field) => field === "balance");

  test.each([
    [{ subject: "Please buy some milk" }, 1, 2, 1],
    [{ path: "/orders/100001" }, 5, 9, 1],
    [{ path: "/orders/100001" }, 5, 6, 0],
    [{ bytes: 21_000_015 }, 1, 2, 0],
    [{ service: "api" }, 1, 2, 0],
  ])(
    "for the effect %j, seen %i times with one instance and %i with two, reports only a true duplicate",
    (row, one, all, found) => {
      expect(surplusOf(counts([effect(row, one)]), counts([effect(row, all)]))).toHaveLength(found);
    },
  );

  test.each([
    ["balance", 80, 1],
    ["balance", 90, 0],
    ["balance", 73, 0],
    ["attempts", 80, 0],
  ])("reports only an exactly doubled debit, given that %s ends at %i", (field, value, found) => {
    const update = (to: number) =>
      counts([effect({ id: 100_001, [field]: 100 }, -1), effect({ id: 100_001, [field]: to })]);
    expect(surplusOf(update(90), update(value))).toHaveLength(found);
  });
});

test("the mutable variables used by given source lines are listed, but not constants or clients", () => {
  const text = `const seen = new Set(), PRICES = { a: 1 }, redis = new Redis();
    let total = 0;
    export class Carts {
      private readonly carts = new Map<string, number>();
      put(id: string) { this.carts.set(id, total++); seen.add(id); }
      get(id: string, order: Order) {
        redis.set(id, PRICES.a + order.total);
        return seen.has(id) && this.carts.get(id);
      }
    }`;
  expect(variablesIn("carts.ts", text, new Set([7, 8]))).toEqual([
    { name: "seen", line: 1 },
    { name: "this.carts", line: 4 },
  ]);
});
