import { expect, test } from "vitest";
import type { SeenQuery } from "../../../sim/services/effects/query-log.ts";
import type { Played } from "../../../sim/services/workloads/recorded/replay/player.ts";
import { postedReadsOf } from "../../../sim/services/workloads/recorded/replay/see-effects.ts";

const SELECT = { written: [] };
const UPDATE = { written: ["pages"] };
const SET = { place: "redis SET code:*", target: "redis SET code:*", isInDatabase: false };
const PAGE = { data: { id: "4f0c2a9e" } };

test.each([
  ["returns a record", "POST", PAGE, [SELECT], [], true],
  ["returns an empty list", "POST", { data: { items: [] } }, [SELECT], [], true],
  ["also touches the session", "POST", PAGE, [SELECT, { written: ["sessions"] }], [], true],
  ["only reports success", "POST", { success: true }, [SELECT], [], false],
  ["sends an update that matches no row", "POST", PAGE, [SELECT, UPDATE], [], false],
  ["queries no database", "POST", PAGE, [], [], false],
  ["always sets a key", "POST", PAGE, [SELECT], [SET], false],
  ["is a PUT", "PUT", PAGE, [SELECT], [], false],
])("whether a request that %s counts as a read", (_, method, body, queries, changes, isRead) => {
  const template = { label: `${method} /pages/info`, isRead: false, step: { name: "info", method } };
  const played = { template, reply: { status: 200 }, parts: { body } } as unknown as Played;
  const player = {
    queries: new Map([[played, queries as unknown as SeenQuery[]]]),
    changes: new Map([[played, changes]]),
  };
  expect(postedReadsOf(player).has("info")).toBe(isRead);
});
