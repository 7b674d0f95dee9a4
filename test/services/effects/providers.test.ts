/** Which requests to a stand-in are effects, and how they are undone. */
import { expect, test } from "vitest";
import type { HttpCall } from "../../../sim/services/backends/http/http-settings.ts";
import type { Mail, RouteAccess } from "../../../sim/services/backends/store-access.ts";
import { openMails, openRoutes } from "../../../sim/services/stores/providers.ts";
import { defined } from "../../support/defined.ts";

interface Sent {
  readonly method?: string;
  readonly query?: string;
  readonly headers?: Record<string, string>;
  readonly body?: object;
  readonly status?: number;
  /** What the route does to the state. */
  readonly handle?: () => unknown;
}

function standIn(state?: object) {
  const access: RouteAccess = { kind: "http", state, watch: null };
  const store = openRoutes(access);
  function send({ method = "POST", query = "", headers = {}, body = {}, status = 200, handle }: Sent = {}) {
    const searchParams = new URLSearchParams(query);
    const call = { method, path: "/a", searchParams, headers, body, text: JSON.stringify(body), state };
    const watched = defined(access.watch)(`${method} /a`, call as unknown as HttpCall<unknown>);
    handle?.();
    watched?.answered(status);
    return watched;
  }
  return { store, send, count: () => store.take().reduce((sum, { count }) => sum + count, 0) };
}

const keyed = (key: string, status = 200): Sent => ({ headers: { "idempotency-key": key }, status });

test.each<[string, Sent[], number]>([
  ["a POST twice", [{}, {}], 2],
  ["a GET", [{ method: "GET" }], 0],
  ["a refusal", [{ status: 400 }], 0],
  ["one key twice", [keyed("a"), keyed("a")], 1],
  ["two keys", [keyed("a"), keyed("b")], 2],
  ["a key that was refused before", [keyed("a", 500), keyed("a")], 1],
  ["one key at two routes", [keyed("a"), { ...keyed("a"), method: "PATCH" }], 2],
  ["a PUT twice", [{ method: "PUT" }, { method: "PUT" }], 1],
  ["a DELETE twice", [{ method: "DELETE" }, { method: "DELETE" }], 1],
  ["a PUT with two queries", ["a=1", "a=2"].map((query) => ({ method: "PUT", query })), 2],
  ["one id twice", [{ body: { eventId: 1 } }, { body: { eventId: 1 } }], 1],
  ["two ids", [{ body: { eventId: 1 } }, { body: { eventId: 2 } }], 2],
])("a mock service counts the expected number of side effects for %s", (_, requests, expected) => {
  const { send, count } = standIn();
  for (const request of requests) send(request);
  expect(count()).toBe(expected);
});

test("a stateful mock service counts a repeated request as an effect only if it changes the state", () => {
  const state = { n: 0 };
  const { send, count } = standIn(state);
  for (const handle of [() => state.n++, () => {}, () => state.n++]) send({ handle });
  expect(count()).toBe(2);
});

test("undo restores a mock service's earlier state, and keeps the identity of its collections", () => {
  const [charges, seen, list] = [new Map<number, { n: number }>(), new Set<number>(), [] as number[]];
  const state: Record<string, unknown> = { charges, seen, list };
  const { store, send } = standIn(state);
  const charge = (n: number) =>
    send({
      handle() {
        for (const each of charges.values()) each.n++;
        state[`last${n}`] = [charges.set(n, { n }), seen.add(n), list.push(n)].length;
      },
    });
  const first = charge(1);
  store.take();
  const later = [charge(2), charge(3)];
  store.undo(store.take());
  expect(state).toEqual({ charges: new Map([[1, { n: 1 }]]), seen: new Set([1]), list: [1], last1: 3 });
  expect(state["charges"]).toBe(charges);
  expect([first, ...later].map((each) => defined(each).isUndone)).toEqual([false, true, true]);
});

test("undo removes the most recent of two identical mails", () => {
  const mail = (subject: string) => ({ subject, attachments: [] }) as unknown as Mail;
  const mails = [mail("a"), mail("b")];
  const store = openMails(mails);
  store.take();
  mails.push(mail("a"));
  store.undo(store.take());
  expect(mails.map(({ subject }) => subject)).toEqual(["a", "b"]);
});

test("undoing a mock service's state marks both of two calls as undone, even if they differ only in HTTP method", () => {
  const { store, send } = standIn();
  const sent = [send(), send({ method: "PATCH" })];
  store.undo(store.take());
  expect(sent.map((each) => defined(each).isUndone)).toEqual([true, true]);
});

test.each(["unref", "addListener"])(
  "undo leaves alone a mock service's state object that has the method %s, like a timer or emitter",
  (method) => {
    const part = { [method]: () => {}, n: 0 };
    const { store, send } = standIn({ part });
    send({ handle: () => part.n++ });
    store.undo(store.take());
    expect(part.n).toBe(1);
  },
);
