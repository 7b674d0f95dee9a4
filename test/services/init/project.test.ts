import { execFileSync } from "node:child_process";
import { join, relative } from "node:path";
import { describe, expect, test } from "vitest";
import { readEnvFile } from "../../../sim/engine/files/env-file.ts";
import { connectTarget } from "../../../sim/services/init/addresses.ts";
import type { Draft } from "../../../sim/services/init/draft.ts";
import { machineFile } from "../../../sim/services/init/machine-file.ts";
import { launchesOf } from "../../../sim/services/init/project/commands.ts";
import { findMigrations } from "../../../sim/services/init/project/migrations.ts";
import { readProject } from "../../../sim/services/init/project/read-project.ts";
import { parse } from "../../../sim/engine/files/syntax.ts";
import { projectOf } from "../../support/user-project.ts";

const APP = {
  "package.json": { name: "shop", scripts: { start: "node dist/main" } },
  "src/main.ts": "",
  "src/worker.ts": "",
};
const draftOf = (files: Parameters<typeof projectOf>[0]): Draft =>
  readProject(projectOf({ ...APP, ...files })).draft;
const textOf = (draft: Draft): string =>
  machineFile("shop.sim.ts", { draft, api: undefined, problem: undefined });

test.each([
  ["npm run build && npm start -- --fast", "src/main.ts --fast", {}],
  ["cross-env A='b c' tsx watch --env-file=.env ./src/main.ts | pino-pretty", "src/main.ts", { A: "b c" }],
  ["nodemon --watch src -e ts --exec 'ts-node -r tsconfig-paths/register' src/main.ts", "src/main.ts", {}],
  [
    "dumb-init node -r dotenv/config /usr/app/dist/src/main.js > log 2>&1",
    "src/main.ts",
    { NODE_OPTIONS: "-r dotenv/config" },
  ],
  ["nest start --watch", "src/main.ts", {}],
  ["sh -c './wait-for-it.sh db:5432 -- /opt/run.sh'", "src/worker.ts", {}],
  [
    "dotenv -e .env -- typeorm-ts-node-esm migration:run -d dist/main.js",
    "typeorm migration:run -d src/main.ts",
    {},
  ],
])("the start command %s is resolved to the program %s", (command, started, env) => {
  const folder = projectOf({
    ...APP,
    "run.sh": "#!/bin/sh\r\nset -e # it's strict\r\nexec pm2-runtime start build/worker.js\r\n",
  });
  expect(
    launchesOf(command, folder).map((each) => [
      [each.program.replace(`${folder}/`, ""), ...each.args].join(" "),
      each.env,
    ]),
  ).toEqual([[started, env]]);
});

test("init finds no service if the start script only calls itself", () => {
  expect(() => readProject(projectOf({ "package.json": { scripts: { start: "npm start" } } }))).toThrow(
    "found no Node.js service",
  );
});

describe("init with a Compose file", () => {
  const COMPOSE = `
x-app: &app { build: ., env_file: [{ path: missing.env, required: false }] }
services:
  jobs: { <<: *app, command: node dist/worker.js }
  web_api:
    <<: *app
    ports: ["127.0.0.1:80:3000"]
    depends_on: { broker: {}, prepare: { condition: service_completed_successfully } }
    healthcheck: { test: [CMD, curl, "http://localhost:3000/ready"] }
    environment: { VERSION: 1.10, PRICE: $$5, LEVEL: "\${LEVEL:-\${OTHER:-info}}", TITLE: "\${NAME} shop", REDIS_URL: "rediss://kv" }
  prepare: { extends: jobs, command: npx knex migrate:latest }
  db: { image: "docker.io/bitnami/postgresql:17", ports: ["5433:5432"] }
  queue: { image: redis, container_name: kv, command: redis-server --appendonly yes --requirepass sesame }
  broker: { image: "rabbitmq:4" }
  admin: { image: adminer }
`;
  const FILES = {
    "compose.yaml": COMPOSE,
    "compose.override.yaml": "services: { web_api: { environment: [MODE=a=b] } }",
    ".env.example":
      "NAME=Tea\nDB_HOST=localhost\nDB_PORT=5433\nDB_SSL=true\nCORS_ORIGIN=http://localhost:5173\n",
    Dockerfile: 'FROM node AS base\nENV TZ=UTC \\\n  PATH=/app/bin\nCMD ["npm", "start"]\nFROM base\n',
  };

  test("derives programs, backends and stubs from the services", () => {
    const { apps, backends } = draftOf(FILES);
    expect(apps).toMatchObject([{ name: "web-api", healthPath: "/ready" }, { name: "jobs" }]);
    expect(apps[0].env).toEqual({
      TZ: "UTC",
      VERSION: "1.10",
      PRICE: "$5",
      LEVEL: "info",
      TITLE: "Tea shop",
      MODE: "a=b",
      REDIS_URL: "redis://:sesame@queue:6379",
      DB_HOST: "db",
      DB_PORT: "5432",
      DB_SSL: "false",
    });
    expect(backends).toMatchObject([
      { name: "db", kind: "postgres", migrations: [[{ program: "knex", args: ["migrate:latest"] }]] },
      { name: "queue", settings: { password: "sesame", persistence: "everysec" } },
      { name: "broker", standsFor: "the image rabbitmq:4" },
      { name: "admin", leftOut: "no program was seen to use it" },
    ]);
  });

  test.each(["with", "without"])(
    "does not copy secrets from a git-ignored override file, %s a repository",
    (mode) => {
      const folder = projectOf({
        ...APP,
        ".gitignore": "/dist\n*.override.y*ml\n",
        "compose.yaml":
          "services: { api: { build: ., environment: { SHARED_TOKEN: committed1 } }, kv: { image: redis } }",
        "compose.override.yaml": `
services:
  kv: { command: [redis-server, --requirepass, privateA] }
  api:
    command: node dist/main.js --api-key private-b --fast
    environment:
      PORT: 4000
      SHARED_TOKEN: committed1
      STRIPE_KEY: sk_live_private12
      CIPHER: 0f1e2d3c4b5a6978
      LICENCE: private-c
      REDIS_URL: redis://:privateA@kv:6379
      HOOK: https://private.test/in/private-d?token=private
      ACCOUNT: '{"user":"ann","secret":"private-e"}'
`,
      });
      if (mode === "with") execFileSync("git", ["init", "--quiet"], { cwd: folder });
      const { draft } = readProject(folder);
      expect(textOf(draft)).not.toMatch(/private|0f1e/);
      expect(draft.apps[0].launch.args).toEqual(["--api-key", expect.stringMatching(/^madeup/), "--fast"]);
      expect(draft.apps[0].env).toMatchObject({
        PORT: "4000",
        SHARED_TOKEN: "committed1",
        STRIPE_KEY: expect.stringMatching(/^sk_test_\w{9}$/),
        CIPHER: expect.stringMatching(/^[\da-f]{16}$/),
        REDIS_URL: `redis://:${draft.backends[0]?.settings.password}@kv:6379`,
        ACCOUNT: expect.stringMatching(/^\{"user":"ann","secret":"madeup/),
      });
      expect([...draft.notes].join()).toContain("STRIPE_KEY, CIPHER, LICENCE");
    },
  );

  test("reads UTF-16 files with a BOM and CRLF line endings", () => {
    const saved = Object.entries(FILES).map(
      ([name, text]) => [name, Buffer.from(`\uFEFF${text.replaceAll("\n", "\r\n")}`, "utf16le")] as const,
    );
    expect(textOf(draftOf(Object.fromEntries(saved)))).toBe(textOf(draftOf(FILES)));
  });

  test.each([
    ["services:\n\tapi: {}", /^compose\.yaml: Tabs .* line 2/],
    ["services: { a: { extends: a } }", /extends itself/],
    ["include: [compose.yaml]", /includes or extends itself/],
  ])("rejects %j with the cause", (text, cause) => {
    expect(() => draftOf({ "compose.yaml": text })).toThrow(cause);
  });

  test("escapes names and values so that they cannot inject code into the generated file", () => {
    const odd = '"`*/\nthrow 1 2\u2028throw 3 4';
    const text = textOf(
      draftOf({
        "compose.yaml": {
          services: { api: { build: ".", environment: { [odd]: odd } }, [odd]: { image: odd } },
        },
      }),
    );
    expect(parse("a.ts", text, { sourceType: "module" }).program.body).toHaveLength(2);
  });
});

describe("env files", () => {
  const CLEAN = "PORT=8080\nSELF=http://shop:${PORT}/$1\n";
  const read = (content: string | Buffer) =>
    readEnvFile(join(projectOf({ ".env": content }), ".env"), ".env");

  test.each([
    CLEAN.replace("\n", "\n  # ours\n \n"),
    `\uFEFF${CLEAN}`,
    CLEAN.replaceAll("\n", "\r"),
    'export PORT = 8080 # ours\r\n\tSELF: "http://shop:8080/$1"',
  ])("no variable of %j is lost", (text) => {
    expect(read(text)).toEqual({ PORT: "8080", SELF: "http://shop:8080/$1" });
  });

  test("a Latin-1 file is rejected with the position of the invalid byte", () => {
    expect(() => read(Buffer.from(`# für uns\n${CLEAN}`, "latin1"))).toThrow(
      ".env:1:4: not UTF-8 text: save the file as UTF-8",
    );
  });

  test.each([{}, { ".env.example": "KEY=\n" }])(
    "no value from .env appears in the generated file, with the other files %j",
    (others) => {
      const draft = draftOf({
        ...others,
        ".env":
          "KEY=private1\nDATABASE_URL=mysql://private:private@private.example/private?private\nREDIS_PASSWORD=private\nREDIS_URL=redis://private\nPAY_URL=https://private.test/private\nTENANT=private2\nBOT_TOKEN=private-token\nHOOK=/in/private-hook",
        "compose.yaml":
          'services: { api: { build: ., env_file: .env, environment: ["A=${KEY}", "B=x${TENANT}", KEY] } }',
      });
      for (const host of ["private.test", "private2.auth.example"])
        connectTarget(draft, draft.apps[0], { host, port: 443, kind: "http" });
      draft.backends.at(-1)?.routes.add("POST /botprivate-token/send").add("POST /in/private-hook");
      expect(draft.backends.map(({ name }) => name)).toEqual(["mysql", "redis", "pay"]);
      expect(textOf(draft)).not.toContain("private");
    },
  );
});

test.each([
  [
    ["prisma/migrations/0_init/migration.sql", "schema.sql"],
    ["prisma/migrations", "schema.sql"],
  ],
  [["migrations/1_a.js", "db/schema.sql"], ["db/schema.sql"]],
  [["migrations/1_a.js"], []],
])("among the files %j, findMigrations selects %j", (names, found) => {
  const folder = projectOf(Object.fromEntries(names.map((name) => [name, ""])));
  expect(
    findMigrations(folder, "postgres").migrations.map((path) => relative(folder, path as string)),
  ).toEqual(found);
});
