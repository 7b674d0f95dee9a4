import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type { HttpCall } from "../../../sim/services/backends/http/http-settings.ts";
import type { RouteAccess } from "../../../sim/services/backends/store-access.ts";
import { openRoutes } from "../../../sim/services/stores/providers.ts";
import type { RecordedProvider } from "../../../sim/services/backends/http/recorded-provider.ts";
import { providerFileOf } from "../../../sim/services/record/providers/provider-file.ts";
import type { RecordedCall } from "../../../sim/services/record/providers/watch-calls.ts";
import { providerOf } from "../../../sim/services/workloads/recorded/providers/answer-calls.ts";
import { readProvider } from "../../../sim/services/workloads/recorded/providers/read-providers.ts";
import { sourcesOf } from "../../../sim/services/workloads/recorded/script/project-sources.ts";
import { writeProject } from "../../support/project.ts";

const [RECORDED_MS, RUN_MS] = [Date.UTC(2026, 11, 1), Date.UTC(2027, 0, 1)];
const sources = sourcesOf([
  `v1 orders capture refunds customers graphql rpc oauth token messages json id status amount reference order url links href payer name
  email created expires captures customer account CREATED APPROVED COMPLETED ok action charge lookup refund data cart total query
  variables result method params jsonrpc list access_token secret note currency eur error checkout`,
]);

type Extra = { status?: number; answerHeaders?: [string, string][]; headers?: Record<string, string> };
const isForm = (body: unknown) => body instanceof URLSearchParams;
const textOf = (body: unknown): string =>
  body === undefined ? "" : isForm(body) || typeof body === "string" ? String(body) : JSON.stringify(body);
const typeOf = (body: unknown) => ({
  "content-type": isForm(body) ? "application/x-www-form-urlencoded" : "application/json",
});

function call(
  line: string,
  body: unknown,
  answer: unknown,
  { status = 200, answerHeaders = [], headers }: Extra = {},
): RecordedCall {
  const [method = "", path] = line.split(" ");
  const [sent = "", got = ""] = [body, answer].map((each) => Buffer.from(textOf(each)).toString("base64"));
  return {
    atMs: RECORDED_MS,
    method,
    url: `https://pay.example${path}`,
    headers: Object.entries({ ...typeOf(body), ...headers }),
    body: sent,
    status,
    answerHeaders: [
      ["content-type", typeof answer === "string" ? "text/xml" : "application/json"],
      ...answerHeaders,
    ],
    answer: got,
  };
}

function read(text: string, values?: string): RecordedProvider {
  const folder = writeProject({
    "a.providers.yaml": text,
    ...(values && { ".cache-sim/a.providers.json": values }),
  });
  return providerOf(
    readProvider(join(folder, "a.sim.ts"), { recorded: "./a.providers.yaml", host: "pay" }),
  )();
}

/** @param hasValues false for a checkout without the private values */
function standIn(calls: RecordedCall[], hasValues = true) {
  const { text, values } = providerFileOf(calls, { sources });
  const provider = read(text, hasValues ? values : undefined);
  return { text, provider, ask: askerOf(provider) };
}

function askerOf(provider: RecordedProvider) {
  return (line: string, body?: unknown, headers = {}) => {
    const [method = "", target = ""] = line.split(" ");
    const { pathname: path, searchParams } = new URL(target, "https://pay.example");
    const found = provider.find({
      method,
      path,
      searchParams,
      headers: { ...typeOf(body), ...headers },
      text: textOf(body),
    });
    const answer = found?.answer(RUN_MS, 0.5) ?? { status: 0, body: "", headers: {} };
    return { ...answer, json: answer.body.startsWith("{") ? JSON.parse(answer.body) : undefined };
  };
}

function payment(
  id: string,
  amount: number,
  reference: string,
  statuses = ["CREATED", "APPROVED"],
): RecordedCall[] {
  const order = {
    id,
    amount,
    reference,
    account: "acct_1Zx81Kq20",
    created: RECORDED_MS / 1000,
    url: `https://pay.example/checkout?order=${id}`,
  };
  const captured = { ...order, status: "COMPLETED", captures: [{ id: `cap_9${id.slice(4)}`, amount }] };
  return [
    call("POST /v1/orders", new URLSearchParams({ amount: String(amount), "order[reference]": reference }), {
      ...order,
      status: "CREATED",
    }),
    ...statuses.map((status) => call(`GET /v1/orders/${id}`, undefined, { ...order, status })),
    ...(statuses.includes("APPROVED")
      ? [
          call(`POST /v1/orders/${id}/capture`, undefined, captured),
          call(`GET /v1/orders/${id}`, undefined, captured),
          call(
            `POST /v1/orders/${id}/capture`,
            undefined,
            { error: "It was captured before" },
            { status: 422 },
          ),
        ]
      : []),
  ];
}

describe.each([true, false])(
  "a stub built from a recorded payment (private values available: %s)",
  (hasValues) => {
    const calls = [
      ...payment("ord_7Hq2Lp9Xa4", 1999, "R-20261"),
      ...payment("ord_3Kd8Mn1Vb6", 450, "R-20262", ["CREATED", "CREATED"]),
    ];
    const order = (amount: string, reference: string) =>
      new URLSearchParams({ amount, "order[reference]": reference });

    test("completes payments, with a separate id, amount and status for each order", () => {
      const { ask } = standIn(calls, hasValues);
      const [a, b] = [
        ask("POST /v1/orders", order("700", "A 1")).json,
        ask("POST /v1/orders", order("12", "B")).json,
      ];
      expect(a).toMatchObject({
        amount: 700,
        reference: "A 1",
        status: "CREATED",
        created: RUN_MS / 1000,
        account: b.account,
      });
      expect(a.id).toMatch(/^ord_\w{10}$/);
      expect(a.id).not.toBe(b.id);
      expect(a.url).toMatch(new RegExp(`^https://.*/checkout\\?order=${a.id}$`));
      expect([a, a, b, a].map(({ id }) => ask(`GET /v1/orders/${id}`).json.status)).toEqual([
        "CREATED",
        "APPROVED",
        "CREATED",
        "APPROVED",
      ]);
      const captured = ask(`POST /v1/orders/${a.id}/capture`).json;
      expect(captured).toMatchObject({ ...a, status: "COMPLETED", captures: [{ amount: 700 }] });
      expect(ask(`GET /v1/orders/${a.id}`).json).toEqual(captured);
      expect(ask(`GET /v1/orders/${b.id}`).json).toEqual({ ...b, status: "APPROVED" });
      expect(ask(`POST /v1/orders/${a.id}/capture`).status).toBe(422);
      expect(ask(`POST /v1/orders/${b.id}/capture`).json.captures[0].id).not.toBe(captured.captures[0].id);
    });

    test("has no response for an unrecorded route, an id it never issued, or an undone order", () => {
      const { ask, provider } = standIn(calls, hasValues);
      const restore = provider.save();
      const { id } = ask("POST /v1/orders", order("5", "A")).json;
      restore();
      const lines = [
        "POST /v1/refunds",
        "DELETE /v1/orders",
        "GET /v1/orders/ord_7Hq2Lp9Xa4",
        `GET /v1/orders/${id}`,
      ];
      expect(lines.map((line) => ask(line).status)).toEqual([0, 0, 0, 0]);
    });

    test("returns the first response for a repeated idempotency key", () => {
      const { ask } = standIn(calls, hasValues);
      const ids = ["k1", "k2", "k1"].map(
        (key) => ask("POST /v1/orders", order("5", "A"), { "idempotency-key": key }).json.id,
      );
      expect(ids.map((id) => ids.indexOf(id))).toEqual([0, 1, 0]);
    });
  },
);

test("a recorded stub echoes client-supplied ids, and does not replay a transient 503", () => {
  const order = { id: "5O190127TN364715T", amount: "42.50", payer: { id: "QYR5Z8XDVJNXQ" } };
  const { ask } = standIn([
    call(`GET /v1/orders/${order.id}`, undefined, { ...order, status: "APPROVED" }),
    call(`POST /v1/orders/${order.id}/capture`, {}, { error: "try again" }, { status: 503 }),
    call(`POST /v1/orders/${order.id}/capture`, {}, { ...order, status: "COMPLETED" }),
  ]);
  const [a, b] = ["AAA111", "BBB222"].map((id) => ask(`GET /v1/orders/${id}`).json);
  expect(a).toMatchObject({ id: "AAA111", amount: "42.50", status: "APPROVED" });
  expect(a.payer.id).not.toBe(b.payer.id);
  expect(ask("POST /v1/orders/AAA111/capture", {}).json).toEqual({ ...a, status: "COMPLETED" });
});

test("a recorded stub resolves sequential ids, ids in redirects and ids in request bodies", () => {
  const { ask } = standIn([
    call("POST /customers", { name: "Marta Nowak" }, { id: 1, name: "Marta Nowak" }),
    call("POST /orders", { customer_id: 1, amount: 300 }, undefined, {
      status: 303,
      answerHeaders: [["location", "/orders/1"]],
    }),
    call("GET /orders/1.json", undefined, { id: 1, amount: 300, customer: { name: "Marta Nowak" } }),
  ]);
  const places = ["Ann", "Bob"].map(
    (name, at) =>
      ask("POST /orders", { customer_id: ask("POST /customers", { name }).json.id, amount: 70 + at }).headers[
        "location"
      ],
  );
  expect(places.map((place) => ask(`GET ${place}.json`).json)).toEqual([
    { id: Number(places[0]?.slice(8)), amount: 70, customer: { name: "Ann" } },
    { id: Number(places[1]?.slice(8)), amount: 71, customer: { name: "Bob" } },
  ]);
});

test.each<[string, (operation: string, fields: object) => unknown]>([
  [
    "GraphQL",
    (name, variables) => ({ query: `${name === "lookup" ? "query" : "mutation"} ${name} { id }`, variables }),
  ],
  ["JSON-RPC", (method, params) => ({ jsonrpc: "2.0", id: 1, method, params })],
  ["a field of the body", (action, fields) => ({ action, ...fields })],
])("a recorded stub distinguishes operations that share one path: %s", (_, bodyOf) => {
  const id = "9f8b7c6d5e4f3a2b";
  const { ask } = standIn([
    call("POST /rpc", bodyOf("charge", { amount: 250 }), { data: { id } }),
    ...["CREATED", "COMPLETED"].map((status) =>
      call("POST /rpc", bodyOf("lookup", { order: id }), { data: { status, total: 250 } }),
    ),
  ]);
  const [order] = [80, 90].map((amount) => ask("POST /rpc", bodyOf("charge", { amount })).json.data.id);
  expect([1, 2].map(() => ask("POST /rpc", bodyOf("lookup", { order })).json.data)).toEqual([
    { status: "CREATED", total: 80 },
    { status: "COMPLETED", total: 80 },
  ]);
  expect(ask("POST /rpc", bodyOf("refund", { order })).status).toBe(0);
});

test("a stub built from a recording returns each order's own total and payer id, even if the orders share an API key", () => {
  const key = "key=K8x2Lq91Zp";
  const { ask } = standIn([
    call(`POST /orders?${key}`, { amount: 250 }, { id: "7Hq2Lp9Xa4" }),
    call(`GET /status?${key}&order=7Hq2Lp9Xa4`, undefined, { total: 250, payer: { id: "QYR5Z8XDVJ" } }),
  ]);
  const ids = [80, 90].map((amount) => ask(`POST /orders?${key}`, { amount }).json.id);
  const [a, b, again] = [...ids, ids[0]].map((id) => ask(`GET /status?${key}&order=${id}`).json);
  expect([a.total, b.total, again]).toEqual([80, 90, a]);
  expect(a.payer.id).not.toBe(b.payer.id);
});

test("a recorded stub forgets an order whose creation is undone", () => {
  const { ask, provider } = standIn(payment("ord_7Hq2Lp9Xa4", 1999, "R-20261"));
  const access: RouteAccess = { kind: "http", state: undefined, watch: null, recorded: provider };
  const store = openRoutes(access);
  const asked = {
    method: "POST",
    path: "/v1/orders",
    searchParams: new URLSearchParams(),
    headers: {},
    body: "",
    text: "",
  };
  const watched = access.watch?.("POST /v1/orders", asked as HttpCall<unknown>);
  const { id } = ask("POST /v1/orders", new URLSearchParams("amount=5")).json;
  watched?.answered(200);
  expect(ask(`GET /v1/orders/${id}`).status).toBe(200);
  store.undo(store.take());
  expect(ask(`GET /v1/orders/${id}`).status).toBe(0);
});

test("a recorded stub copies request values into XML responses, and generates new ids", () => {
  const xmlOf = (id: string, amount: number) =>
    `<?xml version="1.0"?><result id="${id}"><total>${amount}</total></result>`;
  const { ask } = standIn([
    call("POST /rpc", "<charge><amount>250</amount></charge>", xmlOf("TX88213377", 250)),
  ]);
  const { body, headers } = ask("POST /rpc", "<charge><amount>61</amount></charge>");
  expect([body.replace(/id="(?!TX88213377)\w+"/, 'id="new"'), headers["content-type"]]).toEqual([
    xmlOf("new", 61),
    "text/xml",
  ]);
});

test("the providers file has no secrets or personal data, and the private values restore the response", () => {
  const [key, token] = ["sk_live_51Hq8ZxKp2", "A21AAF3xq9Zp7Lm"];
  const answer = {
    payer: {
      name: "Marta Nowak",
      email: "marta@clinic.example",
      marta: "epilepsy",
      note: "born 1984-03-09 in Gdansk",
    },
    amount: 73_194,
    url: "https://pay.example/customers/nowak?token=hunter2hunter2",
    list: ["1984-03-09", "+48601234567", "DE44500105175407324931", "Gdansk"],
  };
  const { text, ask } = standIn([
    call("POST /oauth/token", new URLSearchParams({ secret: key }), { access_token: token }),
    call(`GET /v1/account?token=${token}&email=marta%40clinic.example&epilepsy`, undefined, {
      ...answer,
      payer: { ...answer.payer, email: "m@clinic.example" },
    }),
    call("GET /v1/list", undefined, answer, {
      headers: { authorization: `Bearer ${token}` },
      answerHeaders: [["set-cookie", "s=hunter2"]],
    }),
    call(
      "POST /v1/customers/nowak/messages",
      { note: "Dear Marta", order: { epilepsy: true } },
      "<a>Marta <b>Nowak</b></a>",
    ),
  ]);
  expect(text).not.toMatch(/marta|nowak|clinic|epilepsy|1984|gdansk|73194|hunter|601234|4450|51Hq|A21AA/i);
  expect(standIn([call("GET /v1/list", undefined, answer)]).ask("GET /v1/list").json).toEqual(answer);
  expect(ask("POST /oauth/token", new URLSearchParams({ secret: "x" })).json.access_token).not.toBe(token);
});

test("the providers file shown in backends.md creates and captures an order", () => {
  const [text = ""] =
    /# shop\.providers\.yaml[^`]*/.exec(readFileSync("docs/services/backends.md", "utf8")) ?? [];
  const ask = askerOf(read(text));
  const path = `/v1/orders/${ask("POST /v1/orders", { amount: 7, currency: "eur" }).json.id}`;
  const answers = [`GET ${path}`, `POST ${path}/capture`, `GET ${path}`].map((line) => ask(line).json);
  expect(answers).toEqual([{ amount: 7, status: "approved" }, undefined, { amount: 7, status: "completed" }]);
});

test("100 recorded orders collapse into one entry in the providers file", () => {
  const many = Array.from({ length: 100 }, (_, at) =>
    payment(`ord_7Hq2Lp${1000 + at}`, 100 + at, `R-${at}`, []),
  ).flat();
  expect(providerFileOf(many, { sources }).text.match(/request:/g)).toHaveLength(1);
});

test.each([
  ["- request: /orders", /0\.request: expected a method and a path/],
  ['- { request: GET /a, json: "{{amount}}" }', /GET \/a: \{\{amount\}\} is not a valid placeholder/],
  ['- { name: create, request: GET /a, json: "{{craete.made.id}}" }', /names no call; did you mean "create"/],
  ['- { request: GET /a, json: "{{made.id}}" }', /is not listed in the makes field/],
  [
    "- request: GET /a\nhttps://other.example: []",
    /set origin to one of https:\/\/pay.example, https:\/\/other/,
  ],
])("an invalid providers file is rejected with the cause: %s", (text, problem) => {
  expect(() => read(`https://pay.example:\n${text}\n`)).toThrow(problem);
});
