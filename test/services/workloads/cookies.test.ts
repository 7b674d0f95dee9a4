import { expect, test } from "vitest";
import {
  cookieHeader,
  type CookieJar,
  headersFor,
  keepCookies,
} from "../../../sim/services/workloads/cookies.ts";
import type { Client } from "../../../sim/services/workloads/generated-workload.ts";
import { credentialsOf } from "../../../sim/services/workloads/credentials.ts";
import { passwordLogin } from "../../../sim/services/workloads/password-login.ts";
import { templateOf } from "../../../sim/services/workloads/recorded/replay/template.ts";
import { User } from "../../../sim/services/workloads/recorded/replay/user.ts";
import { parseScript } from "../../../sim/services/workloads/recorded/script/script-file.ts";

const setting = (...cookies: string[]): Headers =>
  new Headers([
    ["date", "Fri, 01 Jan 2027 00:00:00 GMT"],
    ...cookies.map((each): [string, string] => ["set-cookie", each]),
  ]);

test.each<[set: string[], target: string, sent: string]>([
  [["a=1; Path=/admin"], "/admin?x=/y", "a=1"],
  [["a=1; Path=/admin"], "/admin/users", "a=1"],
  [["a=1; Path=/admin"], "/administrators", ""],
  [["a=1; Path=/admin/"], "/admin", ""],
  [["a=1; Path=/admin"], "/Admin", ""],
  [["a=1; Path=/", "b=2; path=/", "a=3; PATH = /admin"], "/admin/users", "a=3; a=1; b=2"],
  [["a=1; Path=/", "b=2; Path=/", "a=3; Path=/"], "/", "a=3; b=2"],
  [["a=1", "b=2; Path=other"], "/api/auth/me", "a=1; b=2"],
  [["a=1"], "/api/notes", ""],
  [["a=1; Path=/", "a=; Path=/admin; Max-Age=0"], "/admin", "a=1"],
  [["a=1; Path=/", "a=x; Path=/; Expires=Thu, 01-Jan-1970 00:00:01 GMT"], "/", ""],
  [["a=1; Path=/", "a=x; Path=/; Expires=Thu, 31 Dec 2026 00:00:00 GMT"], "/", ""],
  [["a=1; Path=/; Expires=Thu, 31 Dec 2026 00:00:00 GMT; Max-Age=060"], "/", "a=1"],
  [["a=b=c; Path=/; Expires=Sat, 02 Jan 2027 00:00:00 GMT", "Secure; Path=/"], "/", "a=b=c"],
])("after Set-Cookie %j, a request to %s carries %j", (set, target, sent) => {
  const jar: CookieJar = new Map();
  keepCookies(jar, setting(...set), "/api/auth/login?next=/a/b");
  expect(cookieHeader(jar, target)).toBe(sent);
});

const SESSIONS = ["sid=shop; Path=/shop", "sid=admin; Path=/admin"];
const call = {
  url: "http://api",
  signal: new AbortController().signal,
  fetch: async () => Response.json({ token: "t" }, { headers: setting(...SESSIONS, "all=1") }),
};

test("after a password login, a cookie is sent only under its path, or everywhere if it has none", async () => {
  const login = passwordLogin({ signIn: ["/auth/login", {}], header: "cookie: jwt=*" });
  const headers = await credentialsOf(login, call);
  expect(headersFor(headers, "/shop/cart")).toEqual({ cookie: "sid=shop; all=1; jwt=t" });
  expect(headersFor(headers, "/notes")).toEqual({ cookie: "all=1; jwt=t" });
});

test("passwordLogin returns plain headers that a wrapper can modify", async () => {
  const headers = await passwordLogin({ signIn: ["/login", {}] })(call);
  expect(new Headers(headers).get("cookie")).toBe("sid=shop; sid=admin; all=1");
  const changed = await credentialsOf(() => Object.assign(headers, { cookie: "own=1" }), call);
  expect(headersFor(changed, "/shop")).toEqual({ authorization: "Bearer t", cookie: "own=1" });
});

test("replaying a recording sends each cookie only under its path", async () => {
  const paths = ["/login", "/shop/cart", "/admin/users", "/notes"];
  const steps = parseScript(`requests:\n${paths.map((path) => `  - request: GET ${path}\n`).join("")}`);
  const templates = new Map(steps.map((step) => [step.name, templateOf(step)]));
  const sent: (string | null)[] = [];
  async function fetch(_: unknown, init?: RequestInit): Promise<Response> {
    sent.push(new Headers(init?.headers).get("cookie"));
    return new Response("", { headers: sent.length === 1 ? setting(...SESSIONS) : {} });
  }
  const client = { declared: { $recorded: {} }, fetch } as unknown as Client;
  const user = new User({ machines: ["api"], port: 80, variable: () => undefined, templates }, client);
  for (const template of templates.values())
    await user.send(template, {}, { id: "1", machine: "api", signal: () => call.signal });
  expect(sent).toEqual([null, "sid=shop", "sid=admin", null]);
});
