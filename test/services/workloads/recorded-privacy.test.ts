import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { exampleOf } from "../../../sim/services/init/example-request.ts";
import { requestsFileOf } from "../../../sim/services/workloads/recorded/read-script.ts";
import { inputOf } from "../../../sim/services/workloads/recorded/replay/inputs.ts";
import {
  withFewerRecorded,
  withOtherValues,
} from "../../../sim/services/workloads/recorded/replay/recorded-values.ts";
import {
  filled,
  type Template,
  templateOf,
} from "../../../sim/services/workloads/recorded/replay/template.ts";
import { readSources } from "../../../sim/services/workloads/recorded/script/project-sources.ts";
import { parseScript } from "../../../sim/services/workloads/recorded/script/script-file.ts";
import type { RecordedValues } from "../../../sim/services/workloads/recorded/script/script.ts";
import { defined } from "../../support/defined.ts";
import { entry } from "../support/har.ts";

const root = mkdtempSync(join(tmpdir(), "recorded-privacy-"));
afterAll(() => rmSync(root, { recursive: true }));
let count = 0;

function projectOf(files: Record<string, string>): string {
  const folder = join(root, String(count++));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

const SERVER = `app.post("/patients", ({ body: { card, allergies, id } }) => ["gold", "In Progress"]);
  app.post("/signup"); app.post("/customer/orders"); app.post("/2fa/devices"); app.post("/graphql");
  const plan = { days: 365 }, customer = { level: 1, createdAt: 2 };`;

/** As `init` writes it, with the recording among the project's files. */
async function written(...entries: object[]) {
  const folder = projectOf({
    "server.js": SERVER,
    "node_modules/auth/index.js": 'route("/api/sign-in"); // lamotrigine',
    "visit.js": JSON.stringify({ log: { entries } }),
  });
  const recording = join(folder, "visit.js");
  const loaded = [join(folder, "node_modules/auth/index.js")];
  const sources = () => readSources({ folders: [folder], recording, loaded });
  const file = await requestsFileOf(recording, { name: "FILE", sources });
  const values = JSON.parse(file.values) as Record<string, RecordedValues>;
  return {
    ...file,
    ...(parse(file.text) as { requests: Record<string, unknown>[] }),
    templates: parseScript(file.text).map((step) => templateOf({ ...step, recorded: values[step.name] })),
  };
}

function sent(template: Template) {
  const input = inputOf(template, { seed: 1, stepOf: () => undefined, linked: () => undefined });
  return filled(template, input, ({ key, content }) =>
    content.kind === "recorded" ? content.value : input[key],
  );
}

describe("the index of strings in a project's source code", () => {
  const folder = projectOf({
    "package.json": '{ "author": { "name": "jonas" }, "name": "@marta/notes-api" }',
    ".gitignore": "local.js\n",
    "src/server.ts":
      '// epilepsy\nconst kinds = ["gold", "cannot"] /* é asthma */; import "x"; require("./plans.json");',
    "src/plans.json": '["yearly"]',
    "app/invoices/route.ts": "",
    "prisma/schema.prisma": "enum Role { EDITOR }",
    "db/seed.sql": "INSERT INTO products VALUES ('SKU-1');",
    "api.yaml": "openapi: 3.0.0\nenum: [express]",
    "db/backup.sql":
      "-- MySQL dump 10\nCREATE TABLE t (k enum('silver'));\nINSERT INTO t VALUES ('diabetes');",
    "data/patients.json": '[{ "condition": "migraine" }]',
    "local.js": '"insomnia"',
    "test/visit.js": '"vertigo"',
    "shop.requests.yaml": "requests: [anemia]",
    "session.sh": "curl -d gout",
    "node_modules/words/index.js": '"eczema"',
  });
  const sources = readSources({ folders: [folder] });

  test.each(["gold", "yearly", "EDITOR", "SKU-1", "express", "silver"])("contains %s", (text) => {
    expect(sources.has(text)).toBe(true);
  });

  test.each("epilepsy asthma diabetes migraine insomnia vertigo anemia gout eczema ann Gold".split(" "))(
    "does not contain %s",
    (text) => expect(sources.has(text)).toBe(false),
  );

  test("contains the package's name, but not its scope or author", () => {
    expect(["notes", "marta", "jonas"].map((name) => sources.hasName(name))).toEqual([true, false, false]);
  });

  test("contains folder names and compounds of known words", () => {
    expect(
      ["invoices", "invoice", "gold_plans", "goldPlan", "gold-marta"].map((name) => sources.hasName(name)),
    ).toEqual([true, true, true, true, false]);
  });
});

describe("the request file written from a recording", () => {
  const personal = {
    born: "1984-07-19",
    seen: "2027-03-04 14:37",
    condition: "epilepsy",
    senha: "periwinkle",
    code: "731",
    peso: 83.7,
    lohn: 83_517,
    alter: 47,
    ip: "10.31.4.77",
    konto: "PL61109010140000071219812874",
    site: "kowalczyk.example",
    card: { nummer: "5555 5555 5555 4444" },
    allergies: { penicillin: "severe", lamotrigine: "mild" },
    pregnant: true,
    blob: '{"level":"asthma","days":412}',
  };
  const LEAK =
    /1984|2027|14:37|epilepsy|periwinkle|731|83\.7|83517|47|10\.31|PL61|kowal|5555|penicillin|severe|lamotrigine|pregnant|asthma|412/;

  test("omits values that are not in the source code, though they can be restored for sending", async () => {
    const [query, headers] = [{ q: "epilepsy", since: "1984-07-19" }, { "x-ward": "asthma" }];
    const { text, templates, variables } = await written(
      entry(`POST /patients?${new URLSearchParams(query).toString()}`, personal, {}, { headers }),
    );
    expect(text).not.toMatch(LEAK);
    expect(variables).toEqual({});
    const template = defined(templates[0]);
    expect(JSON.stringify(sent(template).body)).not.toMatch(/epilepsy|1984|penicillin|83517/);
    expect(sent(template).body).toMatchObject({ peso: 80.5, code: "100", seen: "2030-01-01 09:00" });
    const { body, ...rest } = sent(defined(withOtherValues(template).at(-1)));
    expect(body).toEqual(personal);
    expect(rest).toMatchObject({ query, headers });
  });

  test("hides a private word used as a query parameter name", async () => {
    const { text, templates } = await written(entry("POST /patients?epilepsy&gold", {}, {}));
    expect(text).not.toMatch(LEAK);
    expect(text).toContain('gold: ""');
    const { query } = sent(defined(withOtherValues(defined(templates[0])).at(-1)));
    expect(query).toEqual({ epilepsy: "", gold: "" });
  });

  test("has no private values in paths, field names, references, redirects or expected responses", async () => {
    const id = "64b7f0c2a1d3e4f5a6b7c8d9";
    const { text } = await written(
      entry("GET /patients/epilepsy/1984-07-19", undefined, { allergies: { penicillin: { id } } }),
      entry("PUT /patients/83517", { id, allergies: { asthmaId: 412 } }, { pregnant: 1 }),
      entry("POST /patients/id:epilepsy", {}, "", { status: 302, sets: { location: "/patients/asthma" } }),
      entry("POST /patients", { next: "/patients/asthma" }, {}),
      entry(
        "POST /graphql",
        { query: '# asthma\nmutation { add(a: "severe", b: 731) }' },
        { data: { add: 1 } },
      ),
    );
    expect(parseScript(text)).toHaveLength(5);
    expect(text).not.toMatch(LEAK);
  });

  test("keeps values from the source code, small numbers, and the routes of packages", async () => {
    const json = { tier: "gold", state: "In Progress", quantity: 3, days: 365, customer: { level: "2" } };
    const { requests } = await written(entry("POST /api/sign-in/orders?sort=-createdAt", json, {}));
    expect(requests).toMatchObject([
      { request: "POST /api/sign-in/orders", query: { sort: "-createdAt" }, json },
    ]);
  });

  test("replaces amounts and dates but keeps their order, and keeps equal values equal", async () => {
    const bodies = [
      { amount: 120, currency: "NOK", at: "2027-05-09T08:15:00.123+02:00" },
      { amount: 85, currency: "NOK", at: "2027-05-09T07:00:00.000+02:00" },
    ];
    const { templates } = await written(...bodies.map((body) => entry("POST /patients", body, body)));
    const [first, second] = templates.map((each) => sent(each).body as (typeof bodies)[number]);
    const { currency } = defined(first);
    expect(currency).toMatch(/^(?!NOK)[A-Z]{3}$/);
    expect([first, second]).toEqual([
      { amount: 100, currency, at: "2030-01-01T10:00:00.000+00:00" },
      { amount: 80, currency, at: "2030-01-01T09:00:00.000+00:00" },
    ]);
  });

  test.each([{ email: "customer@example.com" }, { username: "customer" }])(
    'does not mask the route /customer/orders or the field "customer" for the account %j',
    async (account) => {
      const { requests } = await written(
        entry("POST /signup", { ...account, password: "Made-up-91x" }, {}),
        entry("POST /customer/orders", { customer: { level: "gold" } }, {}),
        entry("POST /2fa/devices", {}, {}),
      );
      expect(requests.slice(0, 2)).toMatchObject([
        { request: "POST /customer/orders", json: { customer: { level: "gold" } } },
        { request: "POST /2fa/devices" },
      ]);
    },
  );

  test.each([
    ["If-Modified-Since", "Tue, 03 Mar 2026 10:15:00 GMT"],
    ["If-None-Match", 'W/"1f-k3j4h5g6f7d8s9a0"'],
    ["If-Range", '"k3j4h5g6f7d8s9a0"'],
    ["Cache-Control", "max-age=0"],
  ])("omits the browser cache header %s", async (name, value) => {
    const { requests } = await written(entry("GET /patients", undefined, [], { headers: { [name]: value } }));
    expect(requests).toEqual([{ name: "get-patients", request: "GET /patients" }]);
  });

  test("keeps a sign-up's invite code for later sign-ups, but not its email or password", async () => {
    const { values } = await written(
      entry("POST /signup", { email: "marta@realmail.test", password: "Made-up-91x", invite: "spring" }, {}),
      entry("POST /patients", {}, {}),
    );
    expect(JSON.parse(values)).toMatchObject({ "post-signup-2": [null, null, "spring"] });
  });
});

test("a recorded request can be varied by replacing one recorded value with a generated one", async () => {
  const { templates } = await written(entry("POST /patients", { a: "rash", b: "fever", ward: "north" }, {}));
  const all = defined(withOtherValues(defined(templates[0])).at(-1));
  expect(withFewerRecorded(all).map((each) => sent(each).body)).toContainEqual({
    a: "rash",
    b: "fever",
    ward: expect.not.stringMatching(/north/),
  });
});

test("a --curl body keeps only the values that appear in the source code", () => {
  const sources = readSources({ folders: [projectOf({ "server.js": SERVER })] });
  const body = { tier: "gold", condition: "epilepsy", born: "1984-07-19", weight: 83 };
  expect(exampleOf(`curl http://a/patients --json '${JSON.stringify(body)}'`, sources).shape).toEqual({
    tier: "gold",
    condition: "string",
    born: "1990-01-01",
    weight: 80,
  });
});
