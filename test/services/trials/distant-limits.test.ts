/** Limits that take many requests to reach, and what the search says when it cannot reach one. */
import { expect, test } from "vitest";
import { defined } from "../../support/defined.ts";
import { catalogOf, type Routes, search, SETUP, sourceOf } from "./scripted-site.ts";

/** Moves `n` unless that takes it outside of 0 to `max`. A stored maximum is in another table. */
const moving = (start: number, step: number | "sent", max = Infinity, isStored = false): Routes => ({
  [SETUP]: ({ write }) => write({ a: { id: 1, n: start }, b: { id: 2, m: isStored ? max : 0 } }),
  async "POST /a"({ query, write, body }) {
    await query("b", ([row]) => Number(defined(row)["m"]));
    const old = await query("a", ([row]) => Number(defined(row)["n"]));
    const n = old + (step === "sent" ? Number(body["q"]) : step);
    return n < 0 || n > max ? 409 : write({ a: { id: 1, n } });
  },
});

const counting = (max: number): Routes => ({
  "POST /a": async ({ query, insert, body }) =>
    (await query("a", (rows) => rows.length)) < max ? insert("a", body) : 409,
});

async function surveyed(routes: Routes) {
  const source = sourceOf(routes, ({ amount }) => ({ q: amount }));
  const { pairs, untestedLimits = [] } = await catalogOf("races", routes, { source });
  return { countBefore: Math.max(...pairs.map(({ pair }) => pair.before.length)), untestedLimits };
}

test.each([
  ["a ceiling in the code", moving(0, 1, 100), 99],
  ["a ceiling in another table", moving(10, 1, 160, true), 149],
  ["a limit on the number of rows", counting(25), 24],
])(
  "to race for the last free slot, the search first repeats a request until it is one short of %s",
  async (_, routes, countBefore) => {
    expect(await surveyed(routes)).toEqual({ countBefore, untestedLimits: [] });
  },
);

test("the race search fails if two requests both take the last of 25 places", async () => {
  expect((await search("races", counting(25))).rules).toEqual(["both-accepted"]);
});

test.each([
  ["a large stock", moving(5000, -1), true],
  ["a large stored quota", moving(0, 1, 1_000_000, true), true],
  ["a large limit on the number of rows", counting(5000), true],
  ["points that grow in fixed steps", moving(0, 10, 50_000), true],
  ["a counter", moving(0, 1), false],
  ["a balance that accepts any deposit", moving(50, "sent"), false],
])(
  "a route's limit is reported as untested if it is too large to reach, but not if it has none: %s",
  async (_, routes, isReported) => {
    expect(await surveyed(routes)).toEqual({ countBefore: 0, untestedLimits: isReported ? ["POST /a"] : [] });
  },
);
