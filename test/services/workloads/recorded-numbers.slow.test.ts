import { expect, test } from "vitest";
import { run } from "../../../sim/engine/run/run.ts";
import { createServiceFiles, drawn } from "../../support/service-files.ts";

const { fileOf } = createServiceFiles();

// With 1, all ids are equal. 50 is an id of another database.
test.each([1, 50])("each number is linked to the resource that it needs, or to none (%i)", async (id) => {
  fileOf(
    "server.cjs",
    `const express = require("express");
    const [app, a, b] = [express().use(express.json()), [], []];
    app.post("/a", (q, r) => r.json({ id: a.push(q.body) }));
    app.post("/b", (q, r) => (a[q.body.wo - 1] && q.body.note <= 5 ? r.json({ id: b.push(q.body), ...q.body }) : r.sendStatus(404)));
    app.get("/c/:id", (q, r) => (b[q.params.id - 1] ? r.json(b[q.params.id - 1]) : r.sendStatus(404)));
    app.listen(80);`,
  );
  fileOf(
    `requests-${id}.yaml`,
    `requests:
  - { name: a, request: POST /a, json: { text: "{{word}}" } }
  - { name: b, request: POST /b, json: { text: "{{word}}", note: 1, wo: ${id} } }
  - { name: c, request: "GET /c/{{${id === 1 ? "a" : "b"}.body.id}}" }`,
  );
  const file = fileOf(
    `numbers-${id}.sim.mjs`,
    `import { defineSystem, program, recorded } from "cache-sim/node";
    export const system = defineSystem({ machines: { api: program("./server.cjs") }, operations: recorded("./requests-${id}.yaml") });`,
  );
  const { plan, options } = await drawn(file, "calm");
  expect(String(options.system.notes)).toContain("check that data from POST /b survives");
  const { violations, record } = await run(plan, options);
  expect(violations).toEqual([]);
  const sent = (name: string) =>
    new Set(record.history.flatMap(({ f, output }) => (f === "b" ? Object(output).body[name] : [])));
  expect(sent("note")).toEqual(new Set([1]));
  expect(sent("wo").size).toBeGreaterThan(1);
});

test("a number that equals the user's id is linked to the booking that it names", async () => {
  fileOf(
    "bookings.cjs",
    `const [app, holds, bookings] = [require("express")(), [], []];
    app.post("/login", (q, r) => r.json({ id: 1 }));
    app.post("/holds", (q, r) => r.json({ code: "h" + holds.push(true) }));
    app.post("/confirm/h:n", ({ params: { n } }, r) =>
      holds[n - 1] ? ((holds[n - 1] = false), r.json({ id: bookings.push(n) })) : r.sendStatus(409));
    app.post("/users/:id/cancel", (q, r) => (bookings[q.params.id - 1] ? r.json({ cancelled: q.params.id }) : r.sendStatus(404)));
    app.listen(80);`,
  );
  fileOf(
    "bookings.yaml",
    `signIn:
  - { name: login, request: POST /login }
requests:
  - { name: hold, request: POST /holds }
  - { name: confirm, request: "POST /confirm/{{hold.body.code}}" }
  - { name: cancel, request: "POST /users/{{login.body.id}}/cancel" }`,
  );
  const file = fileOf(
    "bookings.sim.mjs",
    `import { defineSystem, program, recorded } from "cache-sim/node";
    export const system = defineSystem({ machines: { api: program("./bookings.cjs") }, operations: recorded("./bookings.yaml") });`,
  );
  const { plan, options } = await drawn(file, "calm");
  const { history } = (await run(plan, options)).record;
  const cancelled = history.flatMap(({ output }) => Object(output).body?.cancelled ?? []);
  expect(new Set(cancelled).size).toBeGreaterThan(1);
});
