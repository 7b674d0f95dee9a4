import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type Answered, testRequestsOf, withoutMocks } from "../../../sim/services/record/tests/suite-of.ts";
import {
  chooseReplays,
  createSource,
  type Replayed,
} from "../../../sim/services/workloads/recorded-tests/choose.ts";
import { StateWriter, storesOf } from "../../../sim/services/workloads/recorded-tests/states.ts";
import type { TestRequest } from "../../../sim/services/workloads/recorded-tests/suite.ts";
import { summaryOf } from "../../../sim/services/workloads/recorded-tests/summary.ts";
import { variedRequest } from "../../../sim/services/workloads/recorded-tests/varied-request.ts";
import { defined } from "../../support/defined.ts";

describe("saving database states during recorded tests", () => {
  test("every stored database state can be restored, whichever worker captured it", () => {
    const reading = fc.tuple(
      fc.constantFrom("one", "two"),
      fc.option(fc.array(fc.constantFrom("a", "b", "c"), { maxLength: 12 })),
    );
    fc.assert(
      fc.property(fc.array(reading, { minLength: 10 }), (readings) => {
        const [writer, last] = [new StateWriter(), new Map<string, string[]>()];
        const written = readings.map(([worker, given]) => {
          const rows = last.has(worker) ? given : (given ?? []);
          if (rows !== null) last.set(worker, rows);
          return [writer.add(worker, "mysql", new Map([["t", rows]])), defined(last.get(worker))] as const;
        });
        for (const [state, rows] of written)
          expect(defined(storesOf(writer.states, state).get("mysql")?.get("t")).toSorted()).toEqual(
            rows.toSorted(),
          );
      }),
      { seed: 1 },
    );
  });

  test("a growing table stores each row only once", () => {
    const [writer, rows] = [new StateWriter(), [] as string[]];
    while (rows.push(`row ${rows.length}`) <= 300) writer.add("one", "mysql", new Map([["t", rows]]));
    expect([writer.states.rows.length, writer.states.versions.flatMap((each) => each[3]).length]).toEqual([
      300, 300,
    ]);
  });
});

function requestOf(id: string, name: string, label: string, status = 200): TestRequest {
  const [method = "", path = ""] = label.split(" ");
  const sent = { method, path, headers: [], body: id, atMs: 0, clockMs: 0, state: [] };
  return { id, test: name, label, status, isRead: method === "GET", isAccepted: status < 400, ...sent };
}

describe("choosing which requests recorded from tests to replay", () => {
  const ofKind = (kind: string, hasEffects = true): Replayed => ({ kind, hasEffects });
  const all = [
    [requestOf("any", "books", "POST /seats"), ofKind("book")],
    [requestOf("last", "sells out", "POST /seats"), ofKind("book")],
    [requestOf("late", "sells out", "POST /seats", 409), ofKind("full", false)],
    [requestOf("list", "sells out", "GET /seats"), ofKind("list", false)],
    [requestOf("wrong", "counts attempts", "POST /login", 401), ofKind("count")],
    [requestOf("mocked", "books", "POST /refunds"), { cause: "it differs", detail: "no admin" }],
  ] as const;
  const [requests, replays] = [all.map(([each]) => each), new Map(all.map(([{ id }, its]) => [id, its]))];
  const source = createSource(requests, replays);

  test("keeps one request of each kind, and uses a write that got 401 only in the race search", () => {
    expect([source.operations, source.onlyForRaces]).toEqual([
      ["list", "any", "wrong"],
      new Map([["wrong", 401]]),
    ]);
  });

  test("marks a second write of the same kind as a possible repeat of the first", () => {
    expect(source.repeats).toEqual(new Map([["last", { first: "any", isRead: false }]]));
  });

  test.each([
    ['{"locker":"north","member":"kim"}', '{"locker":"north","member":"a b"}'],
    ["locker=north&member=kim", "locker=north&member=a+b"],
    ["plain text", "plain text"],
  ])(
    "can replace one field in a JSON or form body, and leaves other bodies unchanged: %s",
    (body, expected) => {
      const input = defined(source.withField)("last", { path: ["member"], value: "a b" }) as string;
      expect(atob(variedRequest({ ...all[1][0], body: btoa(body) }, input).body)).toBe(expected);
      expect(defined(source.ofTests).readsAfter(input)).toMatchObject([{ input: "list" }]);
    },
  );

  test("races the writes of one test against each other, even if the test's second write was rejected", () => {
    const tests = defined(source.ofTests);
    expect(tests.pairs).toMatchObject([
      [
        [
          { f: "any", input: "last" },
          { f: "any", input: "late" },
        ],
      ],
    ]);
    expect([tests.readsAfter("last"), tests.readsAfter("any")]).toMatchObject([[{ input: "list" }], []]);
  });

  test("reports the number of omitted requests, with the cause", () => {
    expect(summaryOf(requests, replays)).toMatchObject({
      workedCount: 1,
      notes: [
        expect.stringContaining("5 of 6 requests, and 1 of 2 writing routes"),
        "1 request left out, since it differs: POST /refunds (in books: no admin)",
        "not searched, since no replay is accepted: POST /refunds",
      ],
    });
  });

  test("keeps the only request of a test, even if 100 other tests call the same route as setup", () => {
    const setups = Array.from({ length: 100 }, (_, at) => [
      requestOf(`up${at}`, `t${at}`, "POST /users"),
      requestOf(`n${at}`, `t${at}`, "POST /notes"),
    ]);
    const chosen = chooseReplays([...setups.flat(), requestOf("invited", "invites", "POST /users")]);
    expect([chosen.length, chosen.at(-1)]).toMatchObject([80, { id: "invited" }]);
  });
});

describe("requests recorded from a test suite", () => {
  const [service, runner] = [
    { peers: [{ protocol: "postgres" }, { protocol: "http", port: 2 }] },
    { peers: [{ protocol: "http", port: 1 }] },
  ];
  const served = (server: string, [atMs, endMs]: [number, number], more: object = {}) =>
    ({
      server,
      atMs,
      port: 1,
      process: service,
      state: new Map(),
      isBesideAnother: false,
      end: { method: "POST", url: "http://localhost:1/a", label: "POST /a", atMs: endMs },
      ...more,
    }) as unknown as Answered;

  test("withoutMocks drops requests that a mock server handled", () => {
    const all = [
      served("app", [0, 9]),
      served("mock", [1, 2], { isBesideAnother: true }),
      served("mock of the runner", [3, 4], { process: runner, port: 2 }),
      served("app", [1, 8], { isBesideAnother: true }),
    ];
    expect(withoutMocks(all).map(({ server }) => server)).toEqual(["app", "app"]);
  });

  test("a request from another process is attributed to its test, with an id independent of other tests", () => {
    const sent = (
      [
        ["POST /a", "first", 0],
        ["POST /a", "second", 20],
        ["POST /b", "parallel", 21],
      ] as const
    ).map(
      ([request, title, atMs]) =>
        ({
          type: "test",
          step: "send",
          pid: 1,
          request,
          atMs,
          test: { file: "/p/a.js", titles: [title] },
        }) as const,
    );
    const both = testRequestsOf([served("app", [1, 2]), served("app", [22, 23])], sent, "/p");
    expect(both.map((each) => each.test)).toEqual(["a.js > first", "a.js > second"]);
    expect(testRequestsOf([served("app", [30, 31])], sent, "/p")).toMatchObject([
      { id: defined(both[1]).id },
    ]);
  });
});
