import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { sendRequests } from "../../../sim/services/record/send.ts";
import { parseScript } from "../../../sim/services/workloads/recorded/script/script-file.ts";

const SESSION = 'headers: { authorization: "Bearer {{login.body.token}}" }';
const REQUESTS = `signIn:
  - { name: login, request: POST /login, json: { password: "{{env.PASSWORD}}" } }
  - { name: invite, request: POST /invite, ${SESSION} }
  - { request: POST /join, as: user2, json: { token: "{{invite.body.token}}" } }
requests:
  - { request: POST /notes, ${SESSION} }
  - { request: POST /closed, ${SESSION} }
`;

/** @param respond returns a status, or the body of a 200 */
async function send(
  file: string,
  respond: (line: string, body: string, request: IncomingMessage) => number | object,
) {
  const received: string[] = [];
  const server = createServer(async (request, response) => {
    const line = `${request.method} ${request.url}`;
    received.push(line);
    const result = respond(line, await text(request), request);
    const [status, body] = typeof result === "number" ? [result, {}] : [200, result];
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
  });
  await once(server.listen(0, "localhost"), "listening");
  onTestFinished(() => void server.close());
  const script = { steps: parseScript(file), variables: new Map(), recorded: new Map(), notes: [] };
  const { port } = server.address() as AddressInfo;
  const report = await sendRequests(script, port, { PASSWORD: "open-sesame" }, new AbortController().signal);
  return { ...report, received };
}

test("an invitation token does not replace the session token, and a rejected request is reported", async () => {
  const [session, invitation] = ["session-0123456789abcdef", "invitation-0123456789abcdef"];
  const report = await send(REQUESTS, (line, body, { headers }) => {
    const isSignedIn = headers.authorization === `Bearer ${session}`;
    const responses = {
      "POST /login": body.includes("open-sesame") && { token: session },
      "POST /invite": isSignedIn && { token: invitation },
      "POST /join": body.includes(invitation) && {},
      "POST /notes": isSignedIn && {},
    };
    return responses[line as keyof typeof responses] || 403;
  });
  expect(report).toMatchObject({ rejected: ["POST /closed (HTTP 403 {})"], skipped: [] });
});

test.each([401, 402, 429, 500, 503])(
  "a payment that gets %i is sent once, and its dependents are skipped",
  async (status) => {
    const file = `requests:
  - request: GET /payments
  - { name: pay, request: POST /payments, headers: { origin: "{{origin}}" }, json: { code: a, note: "{{text}}" } }
  - { name: refund, request: "POST /payments/{{pay.body.id}}/refunds" }
  - request: DELETE /refunds/{{refund.body.id}}
  - request: POST /notes`;
    expect(await send(file, (line) => (line === "POST /payments" ? status : [{ id: 7 }]))).toEqual({
      received: ["GET /payments", "POST /payments", "POST /notes"],
      rejected: [`POST /payments (HTTP ${status} {})`],
      skipped: [
        "POST /payments/{id}/refunds (depends on pay, which did not succeed)",
        "DELETE /refunds/{id} (depends on refund, which did not succeed)",
      ],
    });
  },
);

test.each([
  ["POST /signup", ["POST /signup", "POST /login", "POST /notes"]],
  ["POST /login", ["POST /signup", "POST /login"]],
])(
  "recorded requests are still sent after a rejected sign-up, but not after a rejected login: %s",
  async (rejected, expected) => {
    const file = `signIn:
  - { request: POST /signup, json: { password: "{{user.password}}" } }
  - { request: POST /login, json: { password: "{{user.password}}" } }
requests:
  - request: POST /notes`;
    expect((await send(file, (line) => (line === rejected ? 403 : {}))).received).toEqual(expected);
  },
);

test.each([
  ["DELETE /projects/{{list.body.1.id}}", ["DELETE /projects/2"]],
  ["DELETE /projects/{{list.body.0.id}}", []],
  ["DELETE /projects/{{list.body.2.id}}", []],
  ["DELETE /projects/{{create.body.0.id}}", []],
  ["DELETE /projects/{{create.body.id}}", []],
  ["DELETE /projects/{{find.projects}}", []],
  ["DELETE /projects/{{find.projects.1=1}}", []],
  ["POST /projects/{{list.body.0.id}}/archive", []],
  ["GET /projects/{{list.body.0.id}}", ["GET /projects/1"]],
  ["POST /accounts/{{find.accounts.1=4}}/deposits", ["POST /accounts/4/deposits"]],
  ["POST /accounts/{{find.accounts}}/deposits", []],
])("a request targets only data that the run created: %s sends %j", async (request, expected) => {
  const file = `requests:
  - { name: create, request: POST /projects, json: { title: "{{text}}" } }
  - { name: list, request: GET /projects }
  - request: ${request}`;
  const projects = [{ id: 1, title: "Precious" }];
  const { received, skipped } = await send(file, (line, body) => {
    if (line === "POST /projects") projects.push({ ...JSON.parse(body), id: 2 });
    return projects;
  });
  expect(received.slice(2)).toEqual(expected);
  expect(skipped).toHaveLength(1 - expected.length);
});

test("a request is skipped if the recorded value of its private id is missing", async () => {
  const file = 'requests: [{ request: POST /orders, json: { productId: "{{find.productId.1=?|number}}" } }]';
  expect(await send(file, () => ({}))).toMatchObject({
    received: [],
    skipped: [expect.stringContaining("has no link")],
  });
});
