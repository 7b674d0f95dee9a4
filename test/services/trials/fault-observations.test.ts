/** What the search for partial failures concludes from values and traffic, under names that mean nothing. */
import { expect, test } from "vitest";
import type { Data } from "../../../sim/engine/contract/history.ts";
import type { LiveCall } from "../../../sim/services/calls/live-call.ts";
import { OTHER_ROUTE_HEADER } from "../../../sim/services/backends/store-access.ts";
import { missingRouteIn } from "../../../sim/services/trials/faults/attempt.ts";
import { repairOf, startRepairOf } from "../../../sim/services/trials/faults/advice.ts";
import { isAcknowledged } from "../../../sim/services/trials/faults/failure-marks.ts";
import { CONTROL_VALUE } from "../../../sim/services/nodejs/http/header-reads.ts";
import {
  placesOrder,
  refersToAnswer,
  routesWithoutOrder,
} from "../../../sim/services/trials/faults/provider-calls.ts";
import {
  isRedelivered,
  eventIdIn,
  passesOn,
  keyIn,
  usesKey,
  mayBeEvent,
} from "../../../sim/services/trials/faults/repeats.ts";
import { credentialTables } from "../../../sim/services/trials/faults/row-roles.ts";
import { Variation } from "../../../sim/services/trials/outcome.ts";
import { defined } from "../../support/defined.ts";
import { answer, httpCall, NOW, seen, sent } from "./fault-trials.ts";
import { added } from "./race-data.ts";

const FORM = { "content-type": "application/x-www-form-urlencoded" };
const SECRET = "kq3Zr8vLw0pXn5Ty";
const LINK = "https://pay.example/s/1234";

test.each<[string, boolean, Data, { answer?: Data; headers?: typeof FORM; path?: string; told?: Data }?]>([
  ["a number", true, { z: 900 }],
  ["a number in a list", true, { z: [{ y: "a", x: 2 }] }],
  ["a decimal in a text", true, { z: "9.00" }],
  ["a number in a form", true, { z: "900" }, { headers: FORM }],
  [
    "an answer that repeats it",
    true,
    { z: 900 },
    { answer: { id: 5, z: 900, y: 0, t: Date.parse(NOW) / 1000 } },
  ],
  ["a link that the client does not get", true, { z: 900 }, { answer: { u: LINK } }],
  ["a confirmed intent", true, { z: 900, confirm: true }, { path: "/v1/payment_intents" }],
  ["an intent", false, { z: 900 }, { path: "/v1/payment_intents" }],
  ["only texts, to a route for goods", true, { z: "a" }, { path: "/shipments" }],
  ["only texts, to a route that asks about them", false, { z: "a" }, { path: "/shipments/track" }],
  ["a short word for the client", true, { z: 900 }, { answer: { u: "ok" }, told: { v: "ok" } }],
  ["only texts", false, { z: "+15550100", y: "10115" }],
  ["an id, a time and a zero", false, { zId: 7, t: Date.parse(NOW), y: 0 }],
  ["an answer with a price", false, { z: 900 }, { answer: { y: 171 } }],
  ["a link for the client", false, { z: 900 }, { answer: { u: LINK }, told: { v: LINK } }],
])(
  "an outgoing call with %s counts as placing an order: %s",
  (_, expected, body, { path = "/q", told = {}, ...more } = {}) => {
    const trial = seen([sent(path, body)], {
      calls: [httpCall(path, { body, ...more })],
      answers: [answer(200, told)],
    });
    const [row] = new Variation(() => true).outcomeOf(trial).rows;
    expect(placesOrder(defined(row), trial)).toBe(expected);
  },
);

test.each<[Data, boolean]>([
  [{ s: "zag", n: "N-9", r: "c", b: true }, true],
  [{ s: null, t: NOW, again: true }, true],
  [{ s: "" }, true],
  [{ s: "E-503" }, false],
  [{ s: "zog" }, false],
  [{ e: "zog" }, false],
  [{ b: false }, false],
  [{ f: true }, false],
])("compared with the route's usual responses, the body %j counts as a success: %s", (body, expected) => {
  const usual = ["a", "b"].map((r) => answer(200, { s: "zag", n: "N-1", r, b: true, f: false }));
  expect(isAcknowledged(answer(200, body), usual)).toBe(expected);
});

test("a response does not count as a success if its status or redirect target differs in kind from the normal one", () => {
  const redirect = (location: string) => answer(303, "", { output: { location } });
  expect(isAcknowledged(answer(202), [answer(201)])).toBe(false);
  expect(isAcknowledged(redirect("/z/2"), [redirect("/z/1")])).toBe(true);
  expect(isAcknowledged(redirect("/y"), [redirect("/z/1")])).toBe(false);
});

test("an idempotency key counts as used if it is stored, queried or forwarded, but not if only logged", () => {
  const query = (summary: string) =>
    ({
      from: "api",
      request: { protocol: "postgres", summary, access: { reads: ["z"], writes: [] } },
    }) as unknown as LiveCall;
  const headers = { "idempotency-key": "key-1" };
  const own = httpCall("/z", { from: "clients", headers });
  const uses = (table: string, ...calls: LiveCall[]) =>
    passesOn(
      "key-1",
      seen([added(table, { k: "key-1" })], { calls: [own, ...calls] }),
      (each) => each === "y",
    );
  expect([uses("z"), uses("y", query("select key-1")), uses("y", httpCall("/p", { headers }))]).toEqual([
    true,
    true,
    true,
  ]);
  expect([uses("y"), uses("y", query("select 1")), uses("y", httpCall("/p", { body: headers }))]).toEqual([
    false,
    false,
    false,
  ]);
});

test("an idempotency key counts as used if read by name, unless only logged or stored with all headers", () => {
  const all = `key-1 ${CONTROL_VALUE}`;
  const uses = (isRead: boolean, printed: string, stored = "") =>
    usesKey("key-1", { isRead, printed, seen: seen([added("z", { stored })]) }, () => false);
  expect([uses(true, ""), uses(true, all), uses(true, "", all), uses(false, "", "key-1")]).toEqual(
    Array(4).fill(true),
  );
  expect([uses(false, ""), uses(false, all), uses(false, "", all), uses(true, "key-1")]).toEqual(
    Array(4).fill(false),
  );
});

test("a webhook delivery is recognized by its headers, its event id or its path", () => {
  const trial = (path: string, more = {}, status = 200) =>
    seen([], {
      calls: [httpCall(path, { from: "clients", body: { id: "e1" }, ...more })],
      answers: [answer(status)],
    });
  expect(isRedelivered(trial("/z", { headers: { "webhook-id": "1" } }), [], false)).toBe(true);
  expect(isRedelivered(trial("/z"), [trial("/z"), trial("/y", { method: "GET" })], true)).toBe(true);
  expect(isRedelivered(trial("/webhooks/z"), [], false)).toBe(true);
  expect(isRedelivered(trial("/z"), [], false)).toBe(false);
  expect(isRedelivered(trial("/z", {}, 201), [], true)).toBe(false);
  expect(isRedelivered(trial("/z", { method: "PUT" }), [], true)).toBe(false);
  expect(isRedelivered(trial("/z"), [trial("/z/:id", { method: "GET" })], true)).toBe(false);

  const planned = (id: string) => ({ ...answer(200).request, input: { body: { id } } });
  expect(eventIdIn(planned("e1"), trial("/z"))).toBe("e1");
  expect(eventIdIn(planned("{{post-z-1/body/id}}"), trial("/z"))).toBeUndefined();
});

test("an incoming POST with a body, no cookie and a 200 response counts as a possible webhook", () => {
  const posted = (more = {}, status = 200) =>
    seen([], {
      calls: [httpCall("/z", { from: "clients", body: { z: "a" }, ...more })],
      answers: [answer(status)],
    });
  expect(mayBeEvent(posted(), [])).toBe(true);
  expect([
    mayBeEvent(posted({}, 201), []),
    mayBeEvent(posted({ body: {} }), []),
    mayBeEvent(posted({ headers: { cookie: "a=b" } }), []),
    mayBeEvent(posted(), [posted({ method: "GET" })]),
  ]).toEqual(Array(4).fill(false));

  const listed = (body: Data) =>
    routesWithoutOrder(seen([sent("/q", body)], { calls: [httpCall("/q", { body })] }));
  expect([listed({ z: "a" }), listed({ z: 900 })]).toEqual([["POST /q"], []]);
});

test("the suggested fix is specific to the database in use", () => {
  expect(repairOf("lost", ["postgres"])).toContain("PostgreSQL");
  expect(repairOf("lost", ["mysql"])).not.toContain("PostgreSQL");
  expect(repairOf("half-done", ["redis", "mysql"])).toBe("one transaction for all writes");
  expect(repairOf("half-done", ["redis", "mongodb"])).toContain("withTransaction");
  expect(repairOf("half-done", ["redis"])).toContain("MULTI");
  expect(repairOf("twice", ["redis"])).toContain("SET NX");
  expect(startRepairOf(["redis", "mysql"])).toMatch(/\(GET_LOCK\)$/);
  expect(startRepairOf(["http"])).toMatch(/wait for$/);
});

test("an outgoing call with an amount in its JSON body counts as placing an order, even without a content type", () => {
  function orders(body: Data): boolean {
    const trial = seen([sent("/q", JSON.stringify(body))], { calls: [httpCall("/q", { body })] });
    return placesOrder(defined(new Variation(() => true).outcomeOf(trial).rows[0]), trial);
  }
  expect([orders({ z: 900 }), orders({ zId: 7, t: Date.parse(NOW) })]).toEqual([true, false]);
});

test.each([
  ["a text", (ms: number) => new Date(ms).toISOString()],
  ["seconds", (ms: number) => ms / 1000],
  ["milliseconds", (ms: number) => ms],
])(
  "a row with a timestamp (as %s) five minutes in the future counts as a credential, but not one minute",
  (_, timeOf) => {
    const calls = [{ ...httpCall("/q"), sentAt: { timeUs: 600e6, event: 0, order: 0 } }];
    const rowAt = (table: string, seconds: number) =>
      added(table, { t: timeOf(Date.parse(NOW) + seconds * 1000) });
    expect([...credentialTables(seen([rowAt("y", 660), rowAt("z", 900)], { calls }))]).toEqual(["z"]);
  },
);

test.each<[string, string, Parameters<typeof httpCall>[1], Data, boolean]>([
  ["a cookie", "id", { headers: { cookie: SECRET } }, {}, true],
  ["the answer", "k", {}, { t: SECRET }, true],
  ["the answer, as the id of the row", "id", {}, { t: SECRET }, false],
  ["the request and the answer", "k", { body: { t: SECRET } }, { t: SECRET }, false],
  ["no message", "k", {}, {}, false],
])(
  "whether a row holds a credential is decided by where its long token appears: %s",
  (_, field, exchange, body, isCredential) => {
    const calls = [httpCall("/q", { from: "clients", ...exchange })];
    const trial = seen([added("z", { id: 1, [field]: SECRET })], { calls, answers: [answer(200, body)] });
    expect(credentialTables(trial).has("z")).toBe(isCredential);
  },
);

test.each<[string, Data, boolean]>([
  ["/hooks", { z: "a" }, true],
  ["/hooks/test", { z: "a" }, false],
  ["/hooks", { url: "a" }, false],
  ["/hooks", {}, false],
])("a POST to %s with %j counts as a webhook delivery: %s", (path, body, expected) => {
  expect(isRedelivered(seen([], { calls: [httpCall(path, { from: "clients", body })] }), [], false)).toBe(
    expected,
  );
});

test("an idempotency key counts as forwarded only if the client's key appears in an outgoing idempotency header", () => {
  const keyed = (key: string, from = "clients") =>
    httpCall("/z", { from, headers: { "idempotency-key": key } });
  const ping = { ...keyed("b"), request: { ...keyed("b").request, isHousekeeping: true } };
  expect(keyIn(seen([], { calls: [keyed("a", "api"), ping, keyed("c")] }))).toBe("c");
  const calls = [keyed("other", "api"), httpCall("/p", { headers: { trace: "key-1" } })];
  expect(passesOn("key-1", seen([], { calls }), () => false)).toBe(false);
  const signedIn = httpCall("/z", { from: "clients", body: { z: 1 }, headers: { authorization: "a" } });
  expect(mayBeEvent(seen([], { calls: [signedIn] }), [])).toBe(false);
});

test.each([
  ["ch_71", true],
  ["word", false],
  ["own_5", false],
])("a later call containing %s counts as using an id from an earlier response: %s", (value, expected) => {
  const calls = [
    httpCall("/p", { body: { o: "own_5" }, answer: { value } }),
    httpCall("/u", { body: { value } }),
  ];
  const trial = seen([sent("/p"), sent("/u")], { calls });
  const [earlier, later] = new Variation(() => true).outcomeOf(trial).rows;
  expect(refersToAnswer(defined(later), defined(earlier), trial)).toBe(expected);
});

test.each([
  [{ [OTHER_ROUTE_HEADER]: "1" }, [], "POST /q to out"],
  [{ [OTHER_ROUTE_HEADER]: "1" }, ["/q"], undefined],
  [{}, [], undefined],
])(
  "a mock's reply with the headers %j, to a call that wrote %j, is reported as the missing route %s",
  (headers, writes, route) => {
    const made = httpCall("/q");
    const request = { ...made.request, access: { reads: [], writes } };
    expect(
      missingRouteIn(
        seen([], { calls: [{ ...made, request, answer: { ...defined(made.answer), headers } }] }),
      ),
    ).toBe(route);
  },
);

test.each([
  ["mails", [], true],
  ["mails", ["id"], false],
  ["z", [], false],
])(
  "a table whose secret also appears in %s (key fields %j) counts as holding credentials: %s",
  (table, keyFields, expected) => {
    const effects = [
      added("y", { id: 1, k: SECRET }),
      { ...added(table, { id: 2, text: SECRET }), keyFields },
    ];
    expect(credentialTables(seen(effects)).has("y")).toBe(expected);
  },
);
