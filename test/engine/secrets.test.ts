import { inspect } from "node:util";
import { afterEach, describe, expect, test, vi } from "vitest";
import { escapeHtml } from "../../sim/campaign/report/html/document.ts";
import { isSetting } from "../../sim/engine/text/secret-names.ts";
import { HIDDEN, Secrets } from "../../sim/engine/text/secrets.ts";

afterEach(() => void vi.unstubAllEnvs());

describe("detecting secrets by field name and format", () => {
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
    "SECRET_KEY_BASE=% DB_PASSWORD_PROD=% STRIPE_KEY=%",
    "ADMIN_PW=% PASSCODE=%",
    '{"recoveryCodes":["%"],"backup_code":"%","mnemonic":"%"}',
    "user[password]=%&user[name]=ann",
    '{"passwordRepeat":"%","refreshTokens":["%","%"],"after":"visible1"}',
    '{"token":{"value":"%","type":"Bearer","expiresAt":"2025-01-01T00:00:00Z"},"after":"visible1"}',
    "{\n  credentials: {\n    primary: [ '%' ]\n  },\n  after: 'visible1'\n}",
    '[{"name":"api_token","value":"%"}]',
  ])("hides the secret in %j, and then wherever it occurs", (text) => {
    const secrets = new Secrets();
    const hidden = text.replaceAll("%", HIDDEN);
    expect(secrets.hide(text.replaceAll("%", "hunter2"))).toBe(hidden);
    expect(secrets.hide(hidden)).toBe(hidden);
    expect(secrets.hide("GET session:hunter2")).toBe(`GET session:${HIDDEN}`);
  });

  test.each([
    '{"token":33,"author":"ann","bypass":"on"}',
    "stale token=33",
    "invalid token: expired",
    "idempotency-key: c5#1",
    '{"idempotencyKey":"order12345","key":"k1","token_type":"Bearer","tokenUrl":"https://auth/token"}',
    "./secret.sim.ts: system.machines.auth: ./auth.js",
    "POST /api/tokens: HTTP 401",
    "getToken: ECONNREFUSED",
    "select * from users where token = $1 and password=?",
    "cannot reach postgres on port 5432 in test, true to redis 1",
  ])("leaves %j unchanged", (text) => {
    const env = { PGPASSWORD: "postgres", A_TOKEN: "true", B_KEY: "test", C_SECRET: "5432" };
    expect(new Secrets({ ...env, D_SECRET: "postgres123", E_SECRET: "redis1" }).hide(text)).toBe(text);
  });

  test('in prose, hides a word after "token" or "password" only if it looks generated', () => {
    expect(new Secrets().hide("the token Zq7dummy81 has a password problem")).toBe(
      `the token ${HIDDEN} has a password problem`,
    );
  });

  test("hides the values nested under a secret's field name", () => {
    const data = { token: { value: "abc", list: [{ old: "x" }], type: "Bearer" }, cvc: 123, name: "ann" };
    const token = { value: HIDDEN, list: [{ old: HIDDEN }], type: "Bearer" };
    expect(new Secrets().hideIn(data)).toEqual({ token, cvc: HIDDEN, name: "ann" });
  });

  test("hides the password of a Basic header in later text", () => {
    const secrets = new Secrets({ authorization: `Basic ${btoa("ann:hunter2")}` });
    expect(secrets.hide("wrong: hunter2")).toBe(`wrong: ${HIDDEN}`);
  });

  test("does not hide a machine name that contains a password", () => {
    const data = { password: "orders-db", machine: "orders-db-1" };
    expect(new Secrets(data, [data.machine]).hideIn(data)).toEqual({ ...data, password: HIDDEN });
  });

  test("hides nothing with CACHE_SIM_SHOW_SECRETS=1", () => {
    vi.stubEnv("CACHE_SIM_SHOW_SECRETS", "1");
    const data = { cookie: "a=b", text: "password=hunter2" };
    expect(new Secrets().hideIn(data)).toEqual(data);
  });
});

describe("a known secret", () => {
  const VALUE = `Zq7 d/u+m"m'y<&>ü\\%41?~~Value81`;
  const hide = (text: string, token = VALUE): string => new Secrets({ token }).hideKnown(text);

  test.each<[string, (text: string) => string]>([
    ["a URL", encodeURIComponent],
    ["a URL in a URL", (text) => encodeURIComponent(encodeURIComponent(text))],
    ["a form", (text) => new URLSearchParams({ a: text }).toString().slice(2)],
    ["JSON", (text) => JSON.stringify(text).slice(1, -1)],
    ["JSON in JSON", (text) => JSON.stringify(JSON.stringify(text)).slice(3, -3)],
    [
      "JSON in ASCII",
      (text) => JSON.stringify(text).slice(1, -1).replace("ü", "\\u00fc").replace("/", "\\/"),
    ],
    ["HTML", escapeHtml],
    ["SQL", (text) => text.replaceAll("'", "''")],
    ["util.inspect", (text) => inspect(text).slice(1, -1)],
    ["hexadecimal", (text) => Buffer.from(text).toString("hex")],
    ["a printed buffer", (text) => inspect(Buffer.from(text)).slice(8, -1).toUpperCase()],
  ])("is hidden in %s", (_name, encode) => {
    expect(hide(`before ${encode(VALUE)} after`)).toBe(`before ${HIDDEN} after`);
  });

  test.each(["", "a", "a:", "ann:"])("is hidden in base64 after the prefix %j", (user) => {
    for (const encoding of ["base64", "base64url"] as const)
      expect(hide(Buffer.from(user + VALUE).toString(encoding))).toMatch(/^.{0,6}\[hidden\].{0,3}$/);
  });

  test.each([
    ["key Zq7dumm…", `key ${HIDDEN}…`],
    ['key "Zq7dummyVa"', `key "${HIDDEN}"`],
    ["…Value81andMore2024 after", `…${HIDDEN} after`],
    ["Zq7dummyVa\n  lue81andMore2024 after", `${HIDDEN}\n after`],
    ["Zq7dummyVaries", "Zq7dummyVaries"],
  ])("that is cut or wrapped as in %j becomes %j", (text, shown) => {
    expect(hide(text, "Zq7dummyValue81andMore2024")).toBe(shown);
  });

  test("is hidden after a % or backslash that looks like an escape sequence", () => {
    expect(hide("like '%41bc9xyz%'", "41bc9xyz")).toBe(`like '%${HIDDEN}%'`);
    expect(JSON.parse(hide(JSON.stringify("\nabc9xyz"), "nabc9xyz"))).toBe(HIDDEN);
  });
});

test("an environment variable counts as a harmless setting only if it is clearly not a secret", () => {
  const settings = {
    PORT: "3000",
    NODE_ENV: "development",
    WAIT: "30s",
    TZ: "Europe/Berlin",
    AWS_REGION: "eu-west-1",
    SELF: "http://localhost:3000/api",
    DB_NAME: "shop_development",
  };
  const secrets = {
    LICENCE: "acme-private",
    HOOK_URL: "https://acme.test/in",
    DB_NAME2: "Zq7dummy81",
    PASS: "abc",
  };
  const all = Object.entries({ ...settings, ...secrets });
  expect(Object.fromEntries(all.filter(([name, value]) => isSetting(name, value)))).toEqual(settings);
});

test("a MongoDB ObjectId is hidden only under a secret's field name", () => {
  const id = { $oid: "6955b903e83d20da05d2a65f" };
  const error = { keyValue: { wallet: id } };
  expect(new Secrets().hideIn(error)).toEqual(error);
  expect(new Secrets().hide(JSON.stringify(error))).toBe(JSON.stringify(error));
  expect(new Secrets().hideIn({ resetToken: id })).toEqual({ resetToken: { $oid: "[hidden]" } });
});

test.each([
  ['Both sent {"password":"[hi….', 'Both sent {"password":"[hidden]….'],
  ['Both sent {"password":"[….', 'Both sent {"password":"[hidden]….'],
  ['Both sent {"password":"….', 'Both sent {"password":"….'],
  ['Both sent {"password":"Zq8vLw0p…. Then\nmore', 'Both sent {"password":"[hidden]…. Then\nmore'],
  ['{"password":"Zq8…vLw0p…. Then', '{"password":"[hidden]…. Then'],
  ['{"password":"Zq8…vLw0p"}', '{"password":"[hidden]"}'],
  ['{"password":"Zq8 vLw0p', '{"password":"[hidden]'],
  ['{"password":"[hidd… → {"n":1}', '{"password":"[hidden]… → {"n":1}'],
])("hiding a truncated secret keeps the text after it, and is idempotent: %j", (text, shown) => {
  const secrets = new Secrets();
  expect([secrets.hide(text), secrets.hide(shown)]).toEqual([shown, shown]);
});
