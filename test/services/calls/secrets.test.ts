import { afterEach, expect, test, vi } from "vitest";
import { HIDDEN, Secrets } from "../../../sim/engine/text/secrets.ts";

afterEach(() => void vi.unstubAllEnvs());

test.each([
  '{"user":"ann","password":"%"}',
  '"{\\"refresh_token\\":\\"%\\"}"',
  "{ clientSecret: '%', n: 1 }",
  "/cb?state=1&access_token=%&x=2",
  "postgres://ann:%@db/shop",
  "sent Bearer % to it",
  "Cookie: %\r\nHost: a",
  "x-api-key: %",
  "<SessionToken>%</SessionToken>",
  'name="password"\r\n\r\n%\r\n',
])("hides the secret in %j, and then wherever it occurs", (text) => {
  const secrets = new Secrets();
  const hidden = text.replace("%", HIDDEN);
  expect(secrets.hide(text.replace("%", "hunter2"))).toBe(hidden);
  expect(secrets.hide(hidden)).toBe(hidden);
  expect(secrets.hide("GET session:hunter2")).toBe(`GET session:${HIDDEN}`);
});

test.each([
  '{"token":33,"author":"ann","bypass":"on"}',
  "stale token=33",
  "invalid token: expired",
  "idempotency-key: c5#1",
  "cannot reach postgres",
])("leaves %j", (text) => {
  expect(new Secrets({ PGPASSWORD: "postgres" }).hide(text)).toBe(text);
});

test("a machine keeps its name if that is also a password", () => {
  const data = { password: "orders-db", machine: "orders-db-1" };
  expect(new Secrets(data, [data.machine]).hideIn(data)).toEqual({ ...data, password: HIDDEN });
});

test("CACHE_SIM_SHOW_SECRETS=1 shows them", () => {
  vi.stubEnv("CACHE_SIM_SHOW_SECRETS", "1");
  const data = { cookie: "a=b", text: "password=hunter2" };
  expect(new Secrets().hideIn(data)).toEqual(data);
});
