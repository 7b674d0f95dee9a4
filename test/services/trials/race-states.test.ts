/** Races that show only with another stored value, after both users have written, or at a limit. */
import { describe, expect, test } from "vitest";
import { type RequestSource, withFieldSet } from "../../../sim/services/workloads/request-source.ts";
import { catalogOf, EXPIRING, type Routes, search, SETUP, sourceOf } from "./scripted-site.ts";

const withField: RequestSource["withField"] = (input, { path, value }) =>
  withFieldSet(input, { path: ["body", ...path], value });

describe("a quota in an expiring key", () => {
  const quota = (limit: number, kind: "overwrites" | "checks early" | "atomic"): Routes => ({
    [SETUP]: ({ write }) => write({ [EXPIRING]: { id: "k", n: 0 } }),
    async "POST /a"({ read, swap }) {
      for (let isFirst = true; ; isFirst = false) {
        const n = Number((await read(EXPIRING))[0]?.["n"]);
        // The search deletes the key, to see whether it matters.
        if (Number.isNaN(n)) return 200;
        if (n >= limit && (isFirst || kind === "atomic")) return 429;
        if (await swap(EXPIRING, kind === "overwrites" ? {} : { n }, { n: n + 1 })) return 200;
      }
    },
  });

  test("is reported as exceeded if a lost increment lets one more request through", async () => {
    const { findings } = await search("races", quota(20, "overwrites"));
    expect(findings.map(({ cause }) => cause)).toEqual(["limit-exceeded: expiring.n"]);
    expect(findings[0]?.summary).toMatch(/so 21 requests get through .* 20 do/);
  });

  test.each([1, 3])(
    "of %i is reported as exceeded if the check precedes the atomic increment",
    async (limit) => {
      expect((await search("races", quota(limit, "checks early"))).rules).toEqual(["both-accepted"]);
    },
  );

  test.each([1, 3, 100])("of %i is not reported as a race if it is updated atomically", async (limit) => {
    const { rules, log } = await search("races", quota(limit, "atomic"));
    expect(rules).toEqual([]);
    // The requests that lead up to the last unit are sent once.
    expect(log.length - (limit - 1)).toBeLessThan(100);
  });

  test("with lost increments is not reported as a race if no request is ever refused for exceeding it", async () => {
    expect((await search("races", quota(Infinity, "overwrites"))).rules).toEqual([]);
  });
});

test.each([
  { isAtomic: false, rules: ["both-accepted"] },
  { isAtomic: true, rules: [] },
])(
  "the race search changes the name in a fixed request body to find a double booking (atomic update: $isAtomic)",
  async ({ isAtomic, rules }) => {
    const routes: Routes = {
      async [SETUP]({ write }) {
        for (const id of [1, 2]) await write({ seats: { id, name: null } });
      },
      async "POST /a"({ read, swap, body: { seat: id = null, name = null } }) {
        if ((await read("seats")).find((row) => row["id"] === id)?.["name"] !== null) return 409;
        return (await swap("seats", { id, ...(isAtomic && { name: null }) }, { name })) ? 200 : 409;
      },
    };
    const request = (f: string) => ({ f, key: "k1", input: { body: { seat: 1, name: "ann" } } });
    const source = { ...sourceOf(routes), request, withField };
    expect((await search("races", routes, { source })).rules).toEqual(rules);
  },
);

describe("concurrent reads by two users", () => {
  const notes = (kind: "leaky" | "private" | "public"): Routes => ({
    async "GET /a"({ read, memory, body: { user = null } }) {
      memory.set("user", user);
      const rows = await read("notes");
      const reader = kind === "leaky" ? memory.get("user") : user;
      return rows.filter((row) => kind === "public" || row["user"] === reader);
    },
    "POST /a": ({ write, body }) => write({ notes: body }),
  });
  const twoUsers = (isConstant: boolean): RequestSource => ({
    ...sourceOf(notes("private")),
    withField,
    prepare: () => Promise.resolve(2),
    request: (f, { user, values }) => ({
      f,
      key: "k1",
      user,
      input: { body: { user, ...(f === "POST /a" && { text: isConstant ? "hi" : `my note ${values}` }) } },
    }),
  });

  test.each([false, true])(
    "are reported if one user gets the other's data, and pass otherwise (same request body: %s)",
    async (isConstant) => {
      const source = twoUsers(isConstant);
      expect((await search("races", notes("leaky"), { source })).rules).toEqual(["leak"]);
      expect((await search("races", notes("private"), { source })).rules).toEqual([]);
    },
  );

  test("are not raced to look for a data leak if the data is public", async () => {
    const { pairs } = await catalogOf("races", notes("public"), { source: twoUsers(false) });
    expect(pairs.filter(({ pair }) => pair.requests[0].startsWith("GET"))).toHaveLength(1);
  });
});
