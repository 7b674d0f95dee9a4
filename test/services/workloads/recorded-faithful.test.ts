import { expect, test } from "vitest";
import { withMoreRequests } from "../../../sim/services/record/additions.ts";
import type { RecordedRequest } from "../../../sim/services/workloads/recorded/formats/recorded-request.ts";
import { labelOf } from "../../../sim/services/workloads/recorded/http-request.ts";
import { madeUp } from "../../../sim/services/workloads/recorded/made-up.ts";
import { requestsFileOf } from "../../../sim/services/workloads/recorded/read-script.ts";
import { sourcesOf } from "../../../sim/services/workloads/recorded/script/project-sources.ts";
import { parseScript } from "../../../sim/services/workloads/recorded/script/script-file.ts";

const post = (
  path: string,
  body: unknown,
  { headers = {}, status = 200, response = {} } = {},
): RecordedRequest => ({
  method: "POST",
  url: `http://localhost${path}`,
  headers,
  body: typeof body === "string" ? body : JSON.stringify(body),
  response: { status, headers: [], text: JSON.stringify(response) },
});

async function stepsOf(...requests: RecordedRequest[]) {
  const sources = () => ({
    ...sourcesOf(["login token notes tags refunds rpc"]),
    packagesHaveName: (name: string) => ["tools", "call"].includes(name),
  });
  return parseScript((await requestsFileOf(requests, { name: "FILE", sources })).text);
}

test.each([
  { accept: "application/json, text/event-stream" },
  { accept: "application/json" },
  { accept: "application/vnd.shop+json;version=2, */*;q=0.1" },
  { "content-type": "application/json; version=2" },
  { "accept-version": "2", "if-none-match": "*" },
])("a recorded request keeps the headers %j", async (headers) => {
  expect(await stepsOf(post("/notes", {}, { headers }))).toMatchObject([{ headers }]);
});

test("a media type parameter is dropped if its value is not in the project's source code", async () => {
  const steps = await stepsOf(post("/notes", {}, { headers: { accept: 'text/csv;for="marta,k", text/*' } }));
  expect(steps).toMatchObject([{ headers: { accept: "text/csv, text/*" } }]);
});

test("a generated upload has as many bytes as the recorded one", async () => {
  const steps = await stepsOf(post("/notes", "é ".repeat(500)), post("/tags", "Ab+9".repeat(5000)));
  expect(steps.map(({ body }) => body)).toEqual(["{{text.1500}}", "{{word.20000}}"]);
  expect(madeUp("word.20000", "seed")).toHaveLength(20_000);
});

test("a JSON-RPC method name is kept only if it appears in the project or its packages", async () => {
  const call = { jsonrpc: "2.0", id: 3, method: "tools/call" };
  const steps = await stepsOf(post("/rpc", call), post("/rpc", { ...call, method: "epilepsy" }));
  expect(steps.map(({ body }) => body)).toEqual([call, { ...call, method: "{{word}}" }]);
});

test.each([
  [["/notes/1", "/notes/2", "/notes/1"], 2],
  [["/notes?owner=marta", "/notes?owner=piotr"], 2],
  [["/notes?_=1798823665001", "/notes?_=1798823665002"], 1],
])("the recorded reads %j are deduplicated to %i", async (paths, count) => {
  const reads = paths.map((path) => ({ ...post(path, ""), method: "GET" }));
  expect(await stepsOf(...reads)).toHaveLength(count);
});

test("a recording keeps all accepted writes in order, and one rejected write of each shape", async () => {
  const [accepted, rejected] = [post("/notes", {}), post("/notes", {}, { status: 402 })];
  const steps = await stepsOf(
    rejected,
    accepted,
    rejected,
    accepted,
    accepted,
    post("/tags", {}, { status: 500 }),
  );
  expect(steps.map(({ name, status, onlyIfStored }) => [name, status, onlyIfStored])).toEqual([
    ["post-notes-3", 402, true],
    ["post-notes", undefined, undefined],
    ["post-notes-2", undefined, undefined],
    ["post-notes-4", undefined, undefined],
  ]);
});

function sessionOf(session: number, paths: string[]): RecordedRequest[] {
  const token = `a1b2c3d4e5f6a7b8c9d${session}`;
  return [
    post(
      "/login",
      { email: `marta${session}@example.org`, password: `Hunter2-x${session}` },
      { response: { token } },
    ),
    ...paths.map((path) => post(path, {}, { headers: { authorization: `Bearer ${token}` } })),
  ].map((each) => ({ ...each, session }));
}

test.each([
  [["/notes"], ["/notes", "/tags"], "user /login, user /notes, user /tags"],
  // The refund may depend on the note before it.
  [
    ["/notes", "/refunds", "/tags"],
    ["/notes", "/tags"],
    "user /login, user2 /login, user /notes, user /refunds, user2 /notes, user2 /tags",
  ],
])(
  "after recording %j, a second user's %j keeps a repeated request only if later requests could depend on it",
  async (first, second, expected) => {
    const steps = await stepsOf(...sessionOf(0, first), ...sessionOf(1, second));
    expect(steps.map(({ account, path }) => `${account} ${path}`).join(", ")).toBe(expected);
  },
);

test("re-recording does not add a route to an edited request file again just because another account called it", () => {
  const own = "requests:\n  - request: POST /notes\n";
  const next = `${own}  - { request: POST /notes, as: user2 }\n  - { request: POST /tags, as: user2 }\n`;
  expect(parseScript(withMoreRequests({ own, last: undefined, next }).text).map(labelOf)).toEqual([
    "POST /notes",
    "POST /tags",
  ]);
});
