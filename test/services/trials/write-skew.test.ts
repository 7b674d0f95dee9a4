/** Races in which each request changes what the other has read, although they write different rows. */
import { expect, test } from "vitest";
import type { Data } from "../../../sim/engine/contract/history.ts";
import { ordersOf, type Profile } from "../../../sim/services/trials/orders.ts";
import { fieldsOf } from "../../../sim/services/workloads/openapi/json.ts";
import { type RequestSource, withFieldSet } from "../../../sim/services/workloads/request-source.ts";
import { answer, call } from "./race-data.ts";
import { type Handling, listing, type Routes, search, SETUP, sourceOf } from "./scripted-site.ts";

/** Searches routes that are always sent with the given bodies, unless the search sets a field. */
async function racesOf(routes: Routes, bodies: Record<string, Handling["body"]> = {}) {
  const source: RequestSource = {
    ...sourceOf(routes),
    request: (f) => ({ f, key: "k1", input: { body: bodies[f] ?? {} } }),
    withField: (input, field) => ({ body: withFieldSet(fieldsOf(input)["body"] as Data, field) }),
  };
  const { findings, catalog } = await search("races", routes, { source });
  return {
    causes: findings.flatMap(({ invariant, cause }) => (invariant === "no-races" ? cause : [])),
    unraced: (catalog.obligations ?? []).flatMap(({ why }) => why ?? []),
  };
}

/** The start is the key, so two equal bookings leave one row. */
const bookings = (isValid: (time: string) => boolean): Routes => ({
  async "POST /bookings"({ body, read, write }) {
    const [starts, ends] = [body["starts"] as string, body["ends"] as string];
    if (![starts, ends].every((time) => /\d/.test(time) && isValid(time))) return 400;
    const all = await read("bookings");
    if (all.some((row) => (row["id"] as string) < ends && (row["ends"] as string) > starts)) return 409;
    return write({ bookings: { id: starts, ends } });
  },
});

test.each([
  ["2031-03-01T10:00:00Z", "2031-03-01T12:00:00Z"],
  ["2031-03-01", "2031-03-02"],
  ["10:00", "11:00"],
])(
  "the race search finds a double booking when it sends a request that overlaps the one from %s to %s",
  async (starts, ends) => {
    const routes = bookings((time) => !/:(?:15|30)/.test(time));
    expect(await racesOf(routes, { "POST /bookings": { starts, ends } })).toEqual({
      causes: ["both-accepted: bookings"],
      unraced: [],
    });
  },
);

test("the race search reports a booking route as untested if the service accepts no request for an overlapping time", async () => {
  const routes = bookings((time) => ["10:00", "12:00"].includes(time));
  expect(await racesOf(routes, { "POST /bookings": { starts: "10:00", ends: "12:00" } })).toEqual({
    causes: [],
    unraced: ["no request for an overlapping time was accepted"],
  });
});

function namesOf(isValid: (name: string) => boolean) {
  const claiming =
    (table: string, field: string): Routes[string] =>
    async ({ body, find, write }) => {
      const id = body[field] as string;
      if (!isValid(id)) return 400;
      for (const each of ["handles", "orgs"]) if (await find(each, { id })) return 409;
      return write({ [table]: { id } });
    };
  return racesOf(
    { "PUT /handle": claiming("handles", "handle"), "POST /orgs": claiming("orgs", "slug") },
    { "PUT /handle": { handle: "ally" }, "POST /orgs": { slug: "acme" } },
  );
}

test("the race search finds that two routes, each checking the other's table, both accept the same name", async () => {
  const { causes } = await namesOf(() => true);
  expect(causes).toEqual([expect.stringMatching(/^both-accepted: (?:handles|orgs)/)]);
});

test("two routes that create unique names are listed as untested for races if no name is accepted by both", async () => {
  expect(await namesOf((name) => ["ally", "acme"].includes(name))).toEqual({
    causes: [],
    unraced: ["no name was accepted by both it and POST /orgs"],
  });
});

test("the race search pauses a transaction both at its insert and at the select that follows it", () => {
  const inTransaction = (kind: string, reads: string[], writes: string[]) => {
    const usual = call("A#1", kind);
    return { ...usual, transaction: "1", request: { ...usual.request, kind, access: { reads, writes } } };
  };
  const like = (f: string): Profile => ({
    answer: { ...answer(200), request: { ...answer(200).request, f } },
    calls: [
      inTransaction("insert", [], ["likes"]),
      inTransaction("select", ["likes"], []),
      inTransaction("commit", [], []),
    ],
    waits: [],
    reads: new Set(["likes"]),
    writes: new Set(["likes"]),
    storesLocally: false,
    isAtomic: false,
  });
  expect(ordersOf(like("like"), like("like back"), {})).toMatchObject(
    [0, 1].flatMap((first) => ["insert", "select"].map((kind) => ({ first, at: { kind } }))),
  );
});

const INVOICES: Routes = {
  [SETUP]: ({ write }) => write({ invoices: { id: 1, state: "draft", total: null } }),
  "POST /lines": async ({ find, insert }) =>
    (await find("invoices", { state: "draft" })) ? insert("lines", { amount: 300 }) : 409,
  async "POST /finalize"({ swap, query }) {
    if (!(await swap("invoices", { state: "draft" }, { state: "final" }))) return 409;
    await swap("invoices", { id: 1 }, { total: await query("lines", ({ length }) => 300 * length) });
    return 200;
  },
};

test.each([
  [["invoices", "lines"], ["other-state: invoices.total"]],
  [["lines"], []],
])(
  "a race that leaves an invoice total wrong is reported only if the total is read: reading %j gives %j",
  async (tables, failures) => {
    const { causes } = await racesOf({ ...INVOICES, "GET /invoice": listing(...tables) });
    expect(causes).toEqual(failures);
  },
);

test.each([
  ["keeps its session", false, ["other-state: sessions"]],
  ["checks the password again", true, []],
])(
  "a login racing a password change fails only if its session survives: a login that %s",
  async (_, checksAgain, failures) => {
    const { causes } = await racesOf({
      [SETUP]: ({ write }) => write({ users: { id: 1, password: "old" } }),
      async "POST /login"({ find, insert, remove }) {
        if (!(await find("users", { password: "old" }))) return 401;
        await insert("sessions", { user: 1 });
        if (!checksAgain || (await find("users", { password: "old" }))) return 200;
        await remove("sessions", { user: 1 });
        return 401;
      },
      async "POST /password"({ read, swap, remove }) {
        await read("sessions");
        if (!(await swap("users", { password: "old" }, { password: "new" }))) return 403;
        return remove("sessions", { user: 1 });
      },
    });
    expect(causes).toEqual(failures);
  },
);
