import { expect, test } from "vitest";
import { routesOf } from "../../../sim/services/workloads/openapi/routes.ts";
import {
  stepsFor,
  uncalledAmong,
  withNotRecorded,
} from "../../../sim/services/workloads/recorded/script/inventory.ts";
import { notRecordedIn, parseScript } from "../../../sim/services/workloads/recorded/script/script-file.ts";
import { descriptionOf } from "../../../sim/services/workloads/route-table.ts";

const REQUESTS = `# Ours
signIn:
  - name: login
    request: POST /login
requests:
  - name: create
    request: POST /notes/archive
    headers: { authorization: "Bearer {{login.body.token}}", x-trace: "{{uuid}}" }
    json: { zip: 01234 }
  - request: DELETE /notes/{{create.body.id}}
`;

test("a recorded request marks only its most specific matching route as called", () => {
  const routes = ["POST /notes/:id", "POST /notes/archive", "PUT /notes/:id", "DELETE /notes/:id/"];
  expect(uncalledAmong(routes, parseScript(REQUESTS))).toEqual(["POST /notes/:id", "PUT /notes/:id"]);
});

test("updating a request file's list of unrecorded routes leaves the rest of the file unchanged", () => {
  const listed = withNotRecorded(withNotRecorded(REQUESTS, ["POST /old"]), ["PUT /notes/:id"]);
  expect(listed.startsWith(REQUESTS)).toBe(true);
  expect(notRecordedIn(listed)).toEqual(["PUT /notes/:id"]);
  expect(parseScript(withNotRecorded(REQUESTS, ["ANY /files/*"]))).toEqual(parseScript(REQUESTS));
  expect(parseScript(listed)).toEqual(parseScript(REQUESTS));
  expect(withNotRecorded(listed, [])).toBe(REQUESTS);
  expect(() => parseScript(`${REQUESTS}notRecorded: [/notes]`)).toThrow("notRecorded.0: expected a route");
});

test("authenticated requests are generated only for the routes that a recording lacks", () => {
  const table = {
    "DELETE /tags/:id": null,
    "POST /notes/archive": { other: "string" },
    "POST /tags": { name: "string", owner: { mail: "email" }, noteId: "integer", isOpen: true },
  };
  const headers = { authorization: "Bearer {{login.body.token}}" };
  const steps = stepsFor(routesOf(descriptionOf(table)), parseScript(REQUESTS));
  expect(steps.map(({ method, path, body, headers: own }) => [`${method} ${path}`, own, body])).toEqual([
    [
      "POST /tags",
      headers,
      { name: "{{text}}", owner: { mail: "{{email}}" }, noteId: "{{find.noteId}}", isOpen: true },
    ],
    ["DELETE /tags/{{find.tag}}", headers, undefined],
  ]);
});
