import { expect, test } from "vitest";
import { amend } from "../../../sim/services/init/amend.ts";
import { readProject } from "../../../sim/services/init/project/read-project.ts";
import { projectOf } from "../../support/user-project.ts";

/** The program of a project, after two boots that have shown this. */
function amended(files: Parameters<typeof projectOf>[0], { lastWords = "", note = "" }) {
  const manifest = { name: "shop", scripts: { start: "node server.js" } };
  const { draft } = readProject(projectOf({ "package.json": manifest, "server.js": "", ...files }));
  const [app] = draft.apps;
  const [listening, targets, unset, readAt] = [new Map(), new Map(), new Map(), new Map()];
  const boot = {
    seen: new Map([[app, { listening, targets, unset, readAt, ofProduct: new Set(), commands: [] }]]),
    record: { endings: [{ machine: app.name, lastWords }] },
    logs: [],
    missed: new Map(),
    working: { ...draft, notes: new Set([note]) },
  };
  amend(draft, boot as never);
  amend(draft, boot as never);
  return app;
}

test.each([
  ["sucrase/register.js", "__dirname", "--require sucrase/register"],
  ["@babel/register/index.js", "require", "--require @babel/register"],
  ["sucrase/register.js", "window", undefined],
  ["express/index.js", "__dirname", undefined],
])('with %s installed, "%s is not defined" makes init set NODE_OPTIONS to %s', (file, name, options) => {
  const lastWords = `ReferenceError: ${name} is not defined`;
  expect(amended({ [`node_modules/${file}`]: "" }, { lastWords }).env["NODE_OPTIONS"]).toBe(options);
});

test.each([
  [5433, { "localhost:5433": "db:5432" }],
  [9200, {}],
])(
  "a seed script that gets ECONNREFUSED on localhost:%i makes init add the forwarding %o",
  (port, forward) => {
    const files = { "compose.yaml": 'services: { db: { image: postgres, ports: ["5433:5432"] } }' };
    expect(amended(files, { note: `Error: connect ECONNREFUSED 127.0.0.1:${port}` }).forward).toEqual(
      forward,
    );
  },
);
