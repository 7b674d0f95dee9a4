/** Searches from states that a warm, single instance does not show. */
import { expect, test } from "vitest";
import { mayHideWrite } from "../../../sim/services/trials/faults/observed-writes.ts";
import type { RequestSource } from "../../../sim/services/workloads/request-source.ts";
import { defined } from "../../support/defined.ts";
import { call } from "./race-data.ts";
import { BOOT, catalogOf, listing, type Routes, search, sourceOf, tryAll } from "./scripted-site.ts";

test("the race search runs a single atomic write in only one order, and skips a route that writes nothing", async () => {
  const { catalog, pairs } = await search("races", {
    "POST /a": ({ write, body }) => write({ a: body }),
    "POST /b": () => Promise.resolve(200),
  });
  expect(catalog.pairs.map(({ routes }) => routes?.[0])).toEqual(["POST /a"]);
  expect(pairs).toMatchObject([{ orderCount: 1, isSuspect: false }]);
});

test.each([
  ["keeps its failure", true, ["stays-broken"]],
  ["tries again", false, []],
])(
  "a service whose lazy initialization fails is reported only if it never recovers: one that %s",
  async (_, keepsFailure, expected) => {
    const { rules, pairs } = await search("partial-failures", {
      async "POST /a"({ memory, read, write, body }) {
        if (!memory.has("ready")) {
          if (keepsFailure) memory.set("ready", false);
          await read("settings");
          memory.set("ready", true);
        }
        return memory.get("ready") === true ? write({ a: body }) : 500;
      },
    });
    expect(defined(pairs.at(-1)).faults).toMatchObject([{ fault: "cold", failed: expected.length }]);
    expect(rules).toEqual(expected);
  },
);

test("a lost write masked by an in-memory cache is reported after a restart", async () => {
  const routes: Routes = {
    [BOOT]: async ({ memory, read }) => void memory.set("count", (await read("b")).length),
    "GET /b": ({ memory }) => Promise.resolve({ count: memory.get("count") ?? 0 }),
    async "POST /a"({ memory, write, body }) {
      await write({ a: body });
      await write({ b: body }).catch(() => {});
      memory.set("count", Number(memory.get("count")) + 1);
    },
  };
  const catalog = await catalogOf("partial-failures", routes);
  const pairs = catalog.pairs.flatMap(({ pair }) => (pair.fault?.kind === "call" ? pair : []));
  const { findings } = await tryAll(routes, catalog, { pairs });
  expect(findings.map(({ rule }) => rule)).toContain("acknowledged-in-part");
});

test.each([
  ["truncate words", [], true],
  ["select * from purge()", ["purge"], true],
  ["select * from words", ["words"], false],
])("SQL that is not a plain query of tables is treated as a possible write: %s", (kind, reads, expected) => {
  expect(mayHideWrite(call("A#1", kind, { reads }))).toBe(expected);
});

test("the scale-out search sends a dependent request before and after its resource is created", async () => {
  const routes: Routes = { create: ({ write, body }) => write({ a: body }), "GET /a": listing("a") };
  const source: RequestSource = {
    ...sourceOf(routes),
    prepare: (keep) => keep({ f: "create", key: "k1", input: null }).then(() => 1),
    request: (f) => ({ f, key: "k1", input: { path: f === "create" ? null : "{{create-1/body/id}}" } }),
  };
  const { pairs, operations } = await catalogOf("scale-out", routes, { source });
  const { earlier, later } = defined(defined(pairs.at(-1)).pair.sequence);
  const dependent = { f: "GET /a", input: { path: "{{trial/body/id}}" } };
  const sent = [earlier, later].map((ids) => ids.map((id) => operations.find((each) => each.id === id)));
  expect(sent).toMatchObject([[{ f: "create" }, dependent], [dependent]]);
});
