import { expect, test } from "vitest";
import type { Event } from "../../../sim/services/record/events.ts";
import { processDifferences } from "../../../sim/services/record/process-settings.ts";
import { Processes } from "../../../sim/services/record/processes.ts";
import { choosePrograms, programOf, withoutCompiler } from "../../../sim/services/record/programs.ts";
import { projectOf } from "../../support/user-project.ts";

const DB = { protocol: "postgres", host: "localhost", port: 5432, isTls: false, database: "shop" } as const;
const db: Event = { type: "peer", peer: DB };
const listen = (port: number): Event => ({ type: "listen", port });
const calling = (port: number): Event => ({
  type: "peer",
  peer: { protocol: "http", host: "127.0.0.1", port, isTls: false },
});
const exit = (atMs: number): Event => ({ type: "exit", atMs });
const served = (port: number, method: string, path: string, atMs = 1000): Event => ({
  type: "served",
  port,
  exchange: {
    atMs,
    method,
    url: `http://localhost${path}`,
    headers: [],
    body: "",
    status: 200,
    answerHeaders: [],
    answer: "",
  },
});
const launch = (line: string, more = {}): Event => ({
  type: "launch",
  launch: {
    argv: `/shop/${line}`.split(" "),
    execArgv: [],
    nodeOptions: "",
    cwd: "/shop",
    isClusterWorker: false,
    ...more,
  },
});

/** Each process is a child of the first. */
function programsOf(processes: readonly (readonly Event[])[], shell = {}) {
  const seen = new Processes();
  for (const [pid, events] of processes.entries())
    for (const event of [{ type: "start", ppid: pid === 0 ? -1 : 0, atMs: 0 } as const, ...events])
      seen.add(pid, event);
  const project = { root: "/shop", shell, mentions: (name: string) => name.startsWith("SHOP_") };
  return choosePrograms(seen.all).map((starts) => programOf(starts, project));
}
const entriesOf = (processes: readonly (readonly Event[])[]) =>
  programsOf(processes).map(({ entry }) => entry);

test("record selects the server that uses a database, its workers and the servers that it calls", () => {
  expect(
    entriesOf([
      [],
      [launch("migrate.js"), db, exit(10)],
      [
        launch("vite.js"),
        listen(5173),
        calling(3000),
        served(5173, "GET", "/"),
        served(5173, "POST", "/notes"),
      ],
      [launch("worker.js"), db],
      [launch("api.js"), db, listen(3000), served(3000, "POST", "/notes", 500), exit(600)],
      [launch("api.js"), db, listen(3000), calling(4000), served(3000, "POST", "/tags")],
      [launch("pdf.js"), listen(4000), served(4000, "POST", "/render")],
      [launch("storybook.js"), listen(6006), served(6006, "GET", "/")],
    ]),
  ).toEqual(["./api.js", "./worker.js", "./pdf.js"]);
});

test("without a database, record selects the server behind the proxy", () => {
  const proxy = [
    launch("vite.js"),
    listen(5173),
    calling(3000),
    served(5173, "GET", "/"),
    served(5173, "POST", "/a"),
  ];
  expect(entriesOf([proxy, [launch("api.js"), listen(3000), served(3000, "POST", "/a")]])).toEqual([
    "./api.js",
  ]);
});

test("record selects no program if no request was served", () => {
  expect(entriesOf([[launch("api.js"), db, listen(3000)]])).toEqual([]);
});

test.each([
  ["primary.js", "./primary.js"],
  ["node_modules/pm2/lib/Daemon.js", "./child.js"],
])("cluster workers forked by %s are recorded with the entry point %s", (primary, entry) => {
  const worker = [launch("child.js", { isClusterWorker: true }), db, listen(80), served(80, "POST", "/a")];
  expect(entriesOf([[launch(primary)], worker, worker])).toEqual([entry]);
});

test("one file run with different variables or ports is recorded as several programs", () => {
  const role = (value: string): Event => ({ type: "variable", name: "ROLE", value });
  const programs = programsOf([
    [launch("main.js"), role("worker"), db],
    [launch("main.js"), role("mailer"), db],
    [launch("main.js"), role("timer"), db, listen(81)],
    [launch("main.js"), role("web"), db, listen(80), served(80, "POST", "/a")],
  ]);
  expect(programs.map(({ variables }) => variables)).toEqual([
    { ROLE: "web" },
    { ROLE: "worker" },
    { ROLE: "mailer" },
    { ROLE: "timer" },
  ]);
});

test("a recorded program keeps its own preloads, but not those of the recorder, watchers or TypeScript", () => {
  const [program] = programsOf([
    [
      launch("api.ts --port 80", {
        nodeOptions:
          '--require "/shop/.cache-sim/recording-7/preload.cjs" --max-old-space-size=4096 -r dotenv/config',
        execArgv: [
          "--require",
          "/shop/node_modules/tsx/dist/preflight.cjs",
          "--import",
          "file:///shop/node_modules/tsx/dist/loader.mjs",
          "-r",
          "/tmp/ts-node-dev-hook-1.js",
          "--loader=ts-node/esm",
          "--watch",
          "--import=file:///shop/tracing.mjs",
        ],
      }),
      served(80, "GET", "/"),
    ],
  ]);
  expect(program).toMatchObject({
    args: ["--port", "80"],
    nodeOptions: "--require dotenv/config --import ./tracing.mjs",
  });
});

test("a recorded program keeps the variables set by its command or named in its code or configuration", () => {
  const root = projectOf({
    "dist/main.js":
      'const { LEDGER } = process.env; load("APP_"); ["billing"].map((name) => env[name.toUpperCase() + "_URL"]);',
    "node_modules/pg/index.js":
      "process.env['PG' + key]; env.https_proxy; env.npm_config__auth; // Unlike AWS_SECRET here",
    "config.yaml": "mail: MAIL_HOST",
  });
  const named = ["SHOP_KEY", "LEDGER", "APP_MODE", "BILLING_URL", "PGUSER", "MAIL_HOST"];
  const inShell = [...named, "AWS_SECRET", "OTHER_URL", "https_proxy", "npm_config__auth"];
  const valuesOf = (names: string[]) => Object.fromEntries(names.map((name) => [name, "shell"]));
  const events: Event[] = [
    launch("api.js"),
    ...inShell.map((name): Event => ({ type: "variable", name })),
    ...["db__host", "PATH", "INIT_CWD", "npm_config_token"].map((name): Event => ({
      type: "variable",
      name,
      value: "set",
    })),
    { type: "code", path: `${root}/dist/main.js` },
    { type: "code", path: `${root}/node_modules/pg/index.js` },
    { type: "file", path: `${root}/config.yaml`, use: "read", isLate: false },
    served(80, "GET", "/"),
  ];
  expect(programsOf([events], valuesOf(inShell))[0]?.variables).toEqual({
    ...valuesOf(named),
    db__host: "set",
  });
});

test("a recorded next dev is simulated as next start", () => {
  const variable = (name: string): Event => ({ type: "variable", name, value: "1" });
  const server = launch("node_modules/next/dist/server/lib/start-server.js");
  const [program] = programsOf([
    [server, variable("NEXT_PRIVATE_WORKER"), variable("SHOP_URL"), served(3000, "GET", "/")],
  ]);
  expect([program?.entry, program?.args, program?.variables]).toEqual([
    "next",
    ["start", "--port", "3000"],
    { SHOP_URL: "1" },
  ]);
});

test("the files and calls of next dev's compiler are left out of the recording", () => {
  const seen = new Processes();
  const { exchange } = served(0, "POST", "/") as Event & { type: "served" };
  const events: Event[] = [
    { type: "start", ppid: -1, atMs: 0 },
    launch("node_modules/next/dist/server/lib/start-server.js"),
    ...["/shop/.next/routes-manifest.json", "/shop/data.json"].map((path): Event => ({
      type: "file",
      path,
      use: "write",
      isLate: true,
    })),
    ...["https://registry.npmjs.org/-/package/next/dist-tags", "https://bank.example/pay"].map(
      (url): Event => ({ type: "call", call: { ...exchange, url } }),
    ),
  ];
  for (const event of events) seen.add(0, event);
  expect(seen.all.map(withoutCompiler)).toMatchObject([
    { files: [{ path: "/shop/data.json" }], calls: [{ url: "https://bank.example/pay" }] },
  ]);
});

const RUNTIME = {
  version: process.versions.node,
  locale: "en-US",
  timeZone: "UTC",
  offsetMinutes: 0,
  atMs: Date.UTC(2024, 0),
};

test.each([
  ["UTC", 0, {}],
  ["Europe/London", 0, { TZ: "Europe/London" }],
  ["Asia/Kolkata", 330, { TZ: "Asia/Kolkata" }],
  [undefined, 540, { TZ: "Etc/GMT-9" }],
])("a recorded program keeps the host's time zone %s", (timeZone, offsetMinutes, variables) => {
  const runtime = { ...RUNTIME, timeZone, offsetMinutes };
  expect(programsOf([[launch("api.js", { runtime }), served(80, "GET", "/")]])[0]?.variables).toEqual(
    variables,
  );
});

test("a recorded program keeps supported Node flags, and other flags are reported without their values", () => {
  const execArgv = ["--unhandled-rejections", "warn", "--env-file=.env", "--tls-keylog=/home/me/keys"];
  const event = launch("api.js", { execArgv, runtime: { ...RUNTIME, version: "99.1.0", locale: "de-DE" } });
  expect(programsOf([[event, served(80, "GET", "/")]])[0]?.nodeOptions).toBe("--unhandled-rejections=warn");
  expect(processDifferences((event as Extract<Event, { type: "launch" }>).launch)).toEqual([
    "api.js ran with --tls-keylog, which the simulator does not apply",
    expect.stringContaining(`Node.js 99.1.0, but the simulator runs on ${process.versions.node}`),
    "api.js had the default locale de-DE, but gets en-US in the simulator",
  ]);
});
