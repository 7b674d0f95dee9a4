/** What all stores of effects share. */
import { expect, test } from "vitest";
import { type Effect, netOf } from "../../../sim/services/stores/effect.ts";
import {
  contentOf,
  createRanges,
  jsonOrText,
  patternOf,
  type Rows,
  Snapshot,
  undoSteps,
} from "../../../sim/services/stores/store.ts";

const rows = (table: string, ...stored: string[]): Rows => ({
  stored,
  describe: (value) => ({ table, row: { value }, keyFields: [] }),
});
const taken = (snapshot: Snapshot): string[] =>
  snapshot.take().map(({ table, place, stored, count }) => `${table} ${place} ${stored} ${count}`);

test("insertions and deletions of equal rows cancel out, separately for each table and machine", () => {
  const effect = (value: number, count: number, rest = {}): Effect => ({
    machine: "m",
    table: "t",
    row: { value },
    keyFields: [],
    count,
    ...rest,
  });
  const others = [effect(1, -1, { table: "u" }), effect(1, -1, { machine: "n" })];
  expect(netOf([effect(1, 1), effect(2, 1), ...others, effect(2, -1), effect(1, 2)])).toEqual([
    effect(1, 3),
    ...others,
  ]);
});

test("Snapshot reports each change once, and describes a removed row by its old state", () => {
  const snapshot = new Snapshot();
  snapshot.update("p", rows("old", "a", "b", "b"));
  snapshot.update("q", rows("old", "c"));
  expect(taken(snapshot)).toEqual(["old p a 1", "old p b 2", "old q c 1"]);
  snapshot.update("p", rows("new", "a", "b", "d"));
  expect(taken(snapshot)).toEqual(["old p b -1", "new p d 1"]);
  snapshot.keepOnly(["p"]);
  expect([taken(snapshot), taken(snapshot), [...snapshot.places.keys()]]).toEqual([
    ["old q c -1"],
    [],
    ["p"],
  ]);
});

test("the steps that undo database changes list a row twice if two identical rows were added or removed", () => {
  const snapshot = new Snapshot();
  snapshot.places.set("p", rows("t", "a", "a"));
  snapshot.update("p", rows("t", "b", "b"));
  snapshot.update("q", rows("t", "c"));
  expect([...undoSteps(snapshot.take())]).toEqual([
    ["p", { added: ["b", "b"], removed: ["a", "a"] }],
    ["q", { added: ["c"], removed: [] }],
  ]);
});

test.each([
  ['{"a":[1,"2"]}', { a: [1, "2"] }],
  [
    '{"id":9007199254740993,"n":1.5,"s":"9007199254740993"}',
    { id: "9007199254740993", n: 1.5, s: "9007199254740993" },
  ],
  ["-12", -12],
  ["true", true],
  ["12e45", "12e45"],
  ["007", "007"],
  ["{broken", "{broken"],
])("the stored value %s is parsed only if it is JSON, without losing precision", (text, value) =>
  expect(jsonOrText(text)).toEqual(value),
);

test("stored content is shown as text if it is text, and as its hash if it is binary", () => {
  const [text, ...hashes] = [[0xc3, 0xa4], [0xff], [0x61, 0]].map((bytes) => contentOf(Buffer.from(bytes)));
  expect([text, new Set(hashes).size]).toEqual(["ä", 2]);
  for (const hash of hashes) expect(hash).toMatch(/^sha256:[\da-f]{32}$/);
});

test.each([
  ["product:17:reviews", "product:*:reviews"],
  ["v2/user|ann@example.com", "v2/user|*"],
  ["order-17", "order-*"],
  ["sess:abcdefghijklmnopqrst", "sess:*"],
  ["settings", "settings"],
])("the key %s is generalized to the pattern %s", (name, pattern) => expect(patternOf(name)).toBe(pattern));

test("each database sequence gets a distinct id range above its last id, or null if none fits", () => {
  const claim = createRanges();
  const sequences = [
    [0, Infinity],
    [-5, Infinity],
    [7, 399_999],
    [7, 400_000],
    [500_000, Infinity],
    [2 ** 52, Infinity],
  ] as const;
  expect(sequences.map(([last, max]) => claim(last, max))).toEqual([
    100_000,
    200_000,
    null,
    300_000,
    600_000,
    null,
  ]);
});
