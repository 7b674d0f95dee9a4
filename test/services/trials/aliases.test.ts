import { expect, test } from "vitest";
import { Secrets } from "../../../sim/engine/text/secrets.ts";
import { aliasesBetween, renamed } from "../../../sim/services/trials/aliases.ts";

test("generated ids are mapped to their values in an earlier run, but the text of reordered rows is not", () => {
  const first = [{ id: "a1b2c3d4e5" }, { environment: "development" }, { environment: "production" }];
  const now = [{ id: "f6e5d4c3b2" }, { environment: "production" }, { environment: "development" }];
  expect(renamed(["/flags/f6e5d4c3b2", "production"], aliasesBetween(now, first))).toEqual([
    "/flags/a1b2c3d4e5",
    "production",
  ]);
});

test.each(["originalMa…", "[hidden]"])(
  "hiding secrets leaves the next line intact when a line ends with %s in the middle of a cookie",
  (end) => {
    const next = `  B  update "feature_strategies" set "archived_at" = null where "name" = 'flag-one'`;
    const steps = [String.raw`  A  select sess from sessions → {"sess":"{\"cookie\":{\"${end}`, next];
    expect(new Secrets().hide(steps.join("\n")).split("\n")[1]).toBe(next);
  },
);

test.each<[unknown, unknown, [string, unknown][]]>([
  ["123456", "654321", [["123456", "654321"]]],
  ["a09hl", "a0Vx7", [["a09hl", "a0Vx7"]]],
  ["green", "white", []],
  ["short", "a1b2c3d4e5", []],
  ["a1b2c3d4e5", "short", []],
  [["a1b2c3d4e5"], ["f6e5d4c3b2", 1], []],
  [["a1b2c3d4e5", "f6e5d4c3b2"], ["f6e5d4c3b2", {}], []],
  [["a"], "f6e5d4c3b2", []],
  [["a1b2c3d4e5", "f6e5d4c3b2"], ["f6e5d4c3b2", 1], []],
  [
    [100_001, 100_002],
    [100_002, 100_003],
    [
      ["100001", 100_002],
      ["100002", 100_003],
    ],
  ],
])("the ids in %j are mapped to those of the first run, %j, giving %j", (now, first, expected) => {
  expect([...aliasesBetween(now, first)]).toEqual(expected);
});

test("renamed replaces ids by their aliases, and keeps a numeric id a number if its alias is numeric", () => {
  const aliases = new Map([
    ["100001", "100002"],
    ["100003", "new row"],
  ]);
  expect(renamed([100_001, 100_003, 100_004], aliases)).toEqual([100_002, "new row", 100_004]);
});

test("rows with random keys are matched by their content, whatever their order", () => {
  const user = (id: string, email: string) => ({ table: "users", row: { id, email } });
  const wallet = (id: string, owner: string) => ({ table: "wallets", row: { id, owner } });
  const first = [
    wallet("old-wallet-ann", "old-user-ann"),
    wallet("old-wallet-bob", "old-user-bob"),
    user("old-user-ann", "ann@example.com"),
    user("old-user-bob", "bob@example.com"),
  ];
  const now = [
    wallet("new-wallet-bob", "new-user-bob"),
    wallet("new-wallet-ann", "new-user-ann"),
    user("new-user-ann", "ann@example.com"),
    user("new-user-bob", "bob@example.com"),
  ];
  expect(renamed(now, aliasesBetween(now, first))).toEqual([first[1], first[0], first[2], first[3]]);
});
