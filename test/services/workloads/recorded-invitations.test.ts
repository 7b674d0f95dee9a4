/** Accounts that come to exist during a recording. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { requestsFileOf } from "../../../sim/services/workloads/recorded/read-script.ts";
import { sourcesOf } from "../../../sim/services/workloads/recorded/script/project-sources.ts";
import { entry } from "../support/har.ts";

const folder = mkdtempSync(join(tmpdir(), "recorded-invitations-"));
afterAll(() => rmSync(folder, { recursive: true }));

type Steps = { request: string; as?: string; headers?: object; json?: object }[];

/** Returns the senders and routes of the sign-in, and those of the other requests. */
async function written(...entries: object[]): Promise<string[]> {
  const { signIn, requests } = await fileOf(...entries);
  return [signIn, requests].map((steps) =>
    steps.map(({ request, as = "user" }) => `${as} ${request.replace(/^\w+ |\/\{\{.*/g, "")}`).join(", "),
  );
}

async function fileOf(...entries: object[]) {
  const path = join(folder, "recording");
  writeFileSync(path, JSON.stringify({ log: { entries } }));
  const { text, variables } = await requestsFileOf(path, {
    name: "FILE",
    env: {},
    sources: () => sourcesOf([]),
  });
  expect(text).not.toMatch(/realmail|Maple|Copper|Robert/);
  return { ...(parse(text) as Record<"signIn" | "requests" | "signOut", Steps>), text, variables };
}

const ann = { email: "ann@realmail.test", password: "Maple-harbor-41" };
const bob = { email: "bob@realmail.test", password: "Copper-lantern-77" };
const [ANN, BOB, BOB2] = ["k3j4h5g6f7d8s9a0q1w2", "z9x8c7v6b5n4m3l2p1o0", "q1w2e3r4t5y6u7i8o9p0"];
const token = "f81d4fae7dec11d0a76500a0c91e6bf6";
const acceptance = { token, name: "Robert", password: bob.password };

type Transport = "cookies" | "bearer tokens" | "stripped cookies";
interface Call {
  readonly by?: string;
  readonly issues?: string;
  readonly answer?: object;
}

function clientOf(transport: Transport) {
  const call = (line: string, body: unknown, { by, issues, answer }: Call = {}) =>
    transport === "bearer tokens"
      ? entry(
          line,
          body,
          { ...answer, accessToken: issues },
          { headers: by ? { authorization: `Bearer ${by}` } : {} },
        )
      : entry(
          line,
          body,
          { ...answer },
          transport === "cookies"
            ? {
                headers: by ? { cookie: `sid=${by}` } : {},
                sets: issues ? { "set-cookie": `sid=${issues}` } : {},
              }
            : {},
        );
  const login = call("POST /login", ann, { issues: ANN });
  const invite = (answer: object = { link: `https://shop.example.org/i?token=${token}` }) => [
    login,
    call("POST /invites", { emails: [bob.email] }, { by: ANN, answer }),
  ];
  const work = [call("POST /notes", {}, { by: BOB }), call("POST /tags", {}, { by: ANN })];
  return { call, login, invite, work, bobLogin: call("POST /login", bob, { issues: BOB }) };
}

describe.each(["cookies", "bearer tokens"] as const)("with %s", (transport) => {
  const { call, login, invite, work, bobLogin } = clientOf(transport);
  const around = (steps: string): string[] => [
    "user /login",
    `user /invites, ${steps}, user2 /notes, user /tags`,
  ];

  test.each([
    ["is issued a session", "/accept", acceptance, BOB2, undefined],
    ["is issued no session", "/accept", acceptance, undefined, undefined],
    ["has a mailed token", "/set-password", { token, password: bob.password }, undefined, {}],
    ["repeats the address", "/accept", { token, ...bob }, BOB2, undefined],
    ["is named like a sign-up", "/register", { token, ...bob }, BOB2, undefined],
    ["is named like a login", "/auth/activate", acceptance, BOB2, undefined],
  ])("a login stays after an acceptance that %s", async (_, route, body, issues, answer) => {
    const accept = call(`POST ${route}`, body, { ...(issues && { issues }) });
    expect(await written(...invite(answer), accept, bobLogin, ...work)).toEqual(
      around(`user2 ${route}, user2 /login`),
    );
  });

  test.each([
    ["a password", "POST /accept", acceptance, undefined],
    ["a mailed token", "POST /accept", acceptance, {}],
    ["only a token", "POST /accept", { token }, undefined],
    ["a link", `GET /accept/${token}`, undefined, undefined],
  ])("an acceptance with %s gets its own session without a login", async (_, line, body, answer) => {
    expect(await written(...invite(answer), call(line, body, { issues: BOB }), ...work)).toEqual(
      around("user2 /accept"),
    );
  });

  test("an activation stays between an account's creation and its login", async () => {
    const creation = call("POST /users", bob, { by: ANN, answer: { code: token } });
    const [signIn] = await written(login, creation, call("POST /activate", { token }), bobLogin, ...work);
    expect(signIn).toBe("user /login, user /users, user2 /activate, user2 /login");
  });

  test("an invited user who already has an account logs in first", async () => {
    const accept = call("POST /accept", { token }, { by: BOB });
    expect(await written(...invite(), bobLogin, accept)).toEqual([
      "user /login, user2 /login",
      "user /invites, user2 /accept",
    ]);
  });

  test("a visitor who creates an account is not taken for the signed-in user", async () => {
    const [signIn] = await written(
      ...invite(),
      call("POST /users", { ...bob, email: "cy@realmail.test" }, { issues: BOB2 }),
      call("POST /login", { ...bob, email: "cy@realmail.test" }, { issues: BOB }),
      ...work,
    );
    expect(signIn).toBe("user /login, user2 /users, user2 /login");
  });

  test("a second user who logs in on the same client does so in the sign-in", async () => {
    const [signIn] = await written(...invite(), call("POST /login", bob, { by: ANN, issues: BOB }), ...work);
    expect(signIn).toBe("user /login, user2 /login");
  });

  test("a password reset starts no account", async () => {
    const password = bob.password;
    const again = call("POST /login", { ...ann, password }, { issues: BOB2 });
    const steps = await written(...invite({}), call("POST /reset", { token, password }), again);
    expect(steps).toEqual(["user /login", "user /invites, user /reset"]);
  });
});

test("a login does not depend on the token of an acceptance, which works only once", async () => {
  const { call, invite } = clientOf("bearer tokens");
  const accept = call("POST /accept", acceptance, { issues: BOB2 });
  const { requests } = await fileOf(...invite(), accept, call("POST /login", bob, { by: BOB2, issues: BOB }));
  expect(requests.filter(({ request }) => request === "POST /login").map(({ headers }) => headers)).toEqual([
    undefined,
  ]);
});

describe("in a recording that was stripped of cookies", () => {
  const { call, invite, bobLogin } = clientOf("stripped cookies");

  test("a request with a token and a password stays with the signed-in user", async () => {
    const steps = await written(...invite(), call("POST /shares", acceptance));
    expect(steps).toEqual(["user /login", "user /invites, user /shares"]);
  });

  test("a login stays after the request that set its password", async () => {
    const steps = await written(...invite(), call("POST /accept", acceptance), bobLogin);
    expect(steps).toEqual(["user /login", "user /invites, user /accept, user2 /login"]);
  });
});

test("the second step of a login is not repeated for the creation of an account", async () => {
  const { call, work, bobLogin } = clientOf("bearer tokens");
  const [signIn] = await written(
    entry("POST /login", ann, { pendingToken: token }, { status: 403 }),
    call("POST /confirm", { pendingToken: token }, { issues: ANN }),
    call("POST /users", bob, { by: ANN }),
    bobLogin,
    ...work,
  );
  expect(signIn).toBe("user /login, user /confirm, user /users, user2 /login");
});

describe.each(["cookies", "bearer tokens"] as const)("after a password change with %s", (transport) => {
  const { call, login, invite } = clientOf(transport);
  const [NEW, newPassword] = ["m1n2b3v4c5x6z7l8k9j0", "Maple-meadow-93"];
  const signUp = call("POST /register", ann, { issues: ANN });
  const accept = call("POST /accept", acceptance, { issues: BOB });
  const changeOf = ({ email, password }: typeof ann, by: string) => [
    call("POST /change-password", { oldPassword: password, newPassword }, { by }),
    call("POST /logout", undefined, { by }),
    call("POST /login", { email, password: newPassword }, { issues: NEW }),
    call("POST /notes", {}, { by: NEW }),
  ];

  test.each([
    ["signed up", [signUp], "{{user.password}}", {}],
    ["only logs in", [login], "{{env.CACHE_SIM_PASSWORD}}", { CACHE_SIM_PASSWORD: ann.password }],
  ])("a user who %s logs in with the first password", async (_, start, password, values) => {
    const tag = call("POST /tags", {}, { by: ANN });
    const { signIn, signOut, variables } = await fileOf(...start, tag, ...changeOf(ann, ANN));
    expect(signIn.at(-1)).toMatchObject({ request: "POST /login", json: { password } });
    expect(variables).toMatchObject(values);
    expect(signOut.at(-1)?.json).toEqual({ oldPassword: password, newPassword: "{{password}}" });
  });

  test.each([
    ["logged in", login, "CACHE_SIM_ACCOUNT2_PASSWORD"],
    ["only signed up", signUp, "CACHE_SIM_PASSWORD"],
  ])("an invited user keeps the account and the first password, if the host %s", async (_, start, name) => {
    const { requests, variables } = await fileOf(start, ...invite().slice(1), accept, ...changeOf(bob, BOB));
    const json = { password: `{{env.${name}}}` };
    expect(requests.slice(1, 4)).toMatchObject([
      { request: "POST /accept", as: "user2", json },
      { request: "POST /login", as: "user2", json },
      { request: "POST /notes", as: "user2" },
    ]);
    expect(variables[name]).toBe(bob.password);
  });

  test("another user whose password equals the new one keeps it", async () => {
    const other = call("POST /login", { ...bob, password: newPassword }, { issues: BOB });
    const { variables } = await fileOf(
      login,
      ...changeOf(ann, ANN),
      other,
      call("POST /tags", {}, { by: BOB }),
    );
    expect(variables).toMatchObject({
      CACHE_SIM_PASSWORD: ann.password,
      CACHE_SIM_ACCOUNT2_PASSWORD: newPassword,
    });
  });
});

test("the file says that the visitor's sign-up was not recorded", async () => {
  const { call } = clientOf("cookies");
  const signUp = call("POST /register", ann, { issues: ANN });
  const { text } = await fileOf(signUp, call("POST /tags", {}, { by: ANN }));
  expect(text).toMatch(/^ {2}# Not recorded: .*\n.*\n {4}request: POST \/register\n {4}as: visitor$/m);
});
